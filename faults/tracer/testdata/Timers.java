import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.Selector;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Timers of several kinds, and a slow reply. The test runs this on the run's clock. */
public class Timers {
    interface Work {
        void run() throws Exception;
    }

    static final long BEGAN = System.nanoTime();

    static Thread start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    static Thread timer(int due, Work wait) {
        return start(() -> {
            wait.run();
            System.out.println("timer " + due + " " + (System.nanoTime() - BEGAN) / 1_000_000);
        });
    }

    public static void main(String[] args) throws Exception {
        Object monitor = new Object();
        for (Thread thread : List.of(
                timer(3600, () -> Thread.sleep(3_600_000)),
                timer(60, () -> new Semaphore(0).tryAcquire(60, TimeUnit.SECONDS)),
                timer(1800, () -> Selector.open().select(1_800_000)),
                timer(900, () -> {
                    synchronized (monitor) {
                        monitor.wait(900_000);
                    }
                }),
                timer(2, () -> Thread.sleep(2_000)))) {
            thread.join();
        }
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        start(() -> {
            Socket conn = server.accept();
            while (conn.getInputStream().readNBytes(2).length == 2) {
                Thread.sleep(5_000);
                conn.getOutputStream().write('k');
            }
        });
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        client.setSoTimeout(7_000);
        for (int i = 0; i < 5; i++) {
            client.getOutputStream().write('a');
            client.getOutputStream().write('b');
            client.getInputStream().read();
        }
        System.out.println("replied");
    }
}
