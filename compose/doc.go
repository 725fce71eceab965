// Package compose implements the Docker world. It runs the processes of a run in containers, injects
// faults, and removes everything afterwards.
//
// A full pod has two containers. The agent container owns the network namespace and its address, and
// runs `pestle agent`, which injects network faults. The unprivileged process container joins that
// namespace, so it can be killed and restarted while the address and the network faults persist.
// Pestle's own programs share containers if their faults allow it; see package placement.
//
// A podGroup controls the pods of a run. Three hosts build on it:
//
//	host           harness          runs
//	Host           on this machine  brokers that are installed here; it binds the run directory
//	containedHost  in a container   Pestle's own broker
//	projectHost    in a container   the private copy of a Compose project
//
// A Launch creates the container of the harness, and needs nothing but the engine's API. A project
// is always the user's Compose project. Pestle's own image, network and volumes are runObjects.
//
// The package touches only Docker objects with the label pestle.run that belong to its own
// run or campaign, or to a run whose harness is dead. It checks no properties and does not decide when
// faults start.
//
//	engine, err := compose.Connect(ctx)
//	defer engine.Close()
//	removed, err := engine.Sweep(ctx) // leftovers of dead runs
//	host := compose.New(compose.Options{Program: path})
//	outcome, err := driver.Run(ctx, driver.Options{Host: host, Plan: plan})
//
// # Containers
//
// Each run has its own IPv4 bridge network. A process with an address of its own has an agent
// (pestle agent), whose container owns the network namespace and has NET_ADMIN and NET_RAW. The
// harness talks to it over Docker's attach stream, and reads the histories, logs and data from
// volumes.
//
// The engine needs about 0.3 CPU-seconds to start a container, so each process gets only what the
// faults of its plan need (compose/internal/placement). A supervisor (compose/internal/supervisor)
// starts and kills Pestle's own programs in a container that keeps running.
//
//   - A producer or consumer whose traffic no fault hits: Under the harness. If the harness is on
//     this machine, these clients share one supervisor's container. Containers: 0.
//   - Any other producer or consumer, and Pestle's own broker: Under a supervisor, in the
//     container of its agent. Containers: 1.
//   - Another broker, a process that gets cpu-slow, out-of-memory or command, and every process in
//     the test of a service: As the first process of its own container, in the network namespace
//     of its agent. Containers: 2.
//
// Pestle's containers use one image, which holds only Pestle's binary without its symbols and, if
// that is dynamically linked, its C library (compose/internal/relocate). A campaign imports that
// image once for all its runs. pestle down lists it as a run of its own, whose name starts with
// campaign-.
//
//   - The harness runs in a container (compose.Launch), where it shares the clock, the networks
//     and a volume with the others. Its calls to the engine travel over its standard streams, and
//     the command that started it copies the run directory out and checks the history. Only for a
//     broker that is installed on this machine does the harness stay outside.
//   - A Compose project is resolved, built and created by the Compose command, from a model that
//     compose/internal/stack has rewritten. The harness starts the containers and runs their
//     health checks itself.
//   - The disks of other brokers are those of the process world (inject.Volume), served by one
//     privileged container, the holder (compose/internal/holder). The engine mounts each as a
//     volume, by its loop device. The FUSE file system has the type fuseblk, and a loop device
//     without data. A second mount of that device gets the same file system, so no mount has to
//     propagate out of the holder, and a killed holder leaves none behind. On FUSE, a broker is
//     killed first and loses power after its exit, because a process that waits for FUSE cannot be
//     frozen.
//   - Network faults use nftables and NFQUEUE (package agent). Delays and losses are drawn from
//     the plan's seed, with a fixed number of draws for each packet.
//   - Disk and clock faults of Pestle's own broker go through layers inside the broker of the
//     hidden command pestle chaos-broker (faults/disk, faults/clock). A power loss silences the
//     pod, rolls the files back, and then kills the broker.
//   - Evidence is sampled while a fault is active. The agents count packets for each link, the
//     control port reports the effects of disk and clock faults, and the engine reports how long a
//     process was throttled. A broker logs a fault's effect before it can crash from it.
//   - Other systems run as they are installed on the local machine. Their containers see its
//     programs and libraries, and can write only to the run directory.
//
// pestle chaos-broker opens its control port only with --chaos-address. pestle broker has no such
// flag, and pestled does not contain the code. A run without a disk, clock or power fault starts
// the ordinary pestle broker. The port listens only on loopback, where the agent relays the
// harness's HTTP requests to it.
//
// # Further limits of a project's copy
//
// The services reach each other's published ports at host.docker.internal. Network faults miss
// those connections, and port ranges are not relayed.
//
// A redeploy replaces only the brokers. Other services keep running, and no job runs again. A
// broker usually keeps its address. One that shares its network with another service keeps its host
// name too, which the result notes.
//
//   - compose.prepare runs before the services start, so it cannot call them. It bypasses the
//     image's entry point, and keeps only what it writes to a store or a volume.
//   - The first effect must come within three minutes, or phases.warm_up.within.
//   - Pestle restarts the brokers, the application and the targets of faults, whatever their
//     restart policy. For a minute after a kill, Kafka may fail to start, because ZooKeeper still
//     has its session.
//   - Brokers and stores get separate copies of a bound file that other services share. A service
//     with its own copy loses read_only and a tmpfs above that file. pre_stop hooks do not run.
//   - However many retries a health check allows, Pestle waits 110 s for one service under test, at
//     most 280 s for several, and at least five minutes for a dependency. It drops an inherited
//     check that still fails after a minute, unless another service waits for it.
//   - Idle time is skipped only on amd64 and arm64, and not while a command runs in a container or
//     one is paused. Health checks see the real time. A process that wakes every 10 ms, as MySQL 8
//     does, prevents the skipping.
//   - The run directory gets its files when the run ends.
//
// With faults: standard, each service starts under Pestle's tracer:
//
//   - The program keeps its user and capabilities, but gets no_new_privs, so sudo fails. The tracer
//     and health checks also get SYS_PTRACE, KILL and DAC_OVERRIDE.
//   - The program's process id is usually 128, and not 1.
//   - The tracer counts against pids_limit and mem_limit. If the kernel forbids it to pass the stop
//     signal on, the run has no verdict.
//   - If a service does not start that way, the run starts again in real time, and traces only the
//     services that handle inputs. One of those needs listed faults if it uses sudo, or must be the
//     first process, as with s6-overlay.
package compose
