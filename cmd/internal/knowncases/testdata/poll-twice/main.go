// A job queue in Redis ("work"), and a sender of the ids on standard input ("send"). With VERSION=buggy a job is
// marked as running only by its worker, so the next poll can start it again.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/gomodule/redigo/redis"
)

const (
	enqueue = `if redis.call('HSETNX', 'attempts', ARGV[1], 1) == 1 then redis.call('SADD', 'enqueued', ARGV[1]) end`

	// list enqueues the jobs whose lease is over again, and returns the jobs that wait.
	list = `for _, id in ipairs(redis.call('ZRANGEBYSCORE', 'running', 0, ARGV[1])) do
	  redis.call('ZREM', 'running', id)
	  redis.call('HINCRBY', 'attempts', id, 1)
	  redis.call('SADD', 'enqueued', id)
	end
	return redis.call('SRANDMEMBER', 'enqueued', 50)`

	// mark returns the job's attempt. The fixed version gets nil for a job that no longer waits.
	mark = `if redis.call('SREM', 'enqueued', ARGV[1]) == 0 and ARGV[3] == 'fixed' then return nil end
	redis.call('ZADD', 'running', ARGV[2], ARGV[1])
	return redis.call('HGET', 'attempts', ARGV[1])`

	// finish has no effect once the attempt's lease was taken away.
	finish = `if redis.call('HGET', 'attempts', ARGV[1]) == ARGV[2] then
	  redis.call('XADD', 'done', '*', 'message', ARGV[1])
	  redis.call('ZREM', 'running', ARGV[1])
	end`
)

var (
	version = os.Getenv("VERSION")
	pool    = redis.Pool{MaxIdle: 4, Dial: func() (redis.Conn, error) {
		const limit = 20 * time.Second
		return redis.DialURL(os.Getenv("REDIS_URL"), redis.DialConnectTimeout(limit), redis.DialReadTimeout(limit), redis.DialWriteTimeout(limit))
	}}
)

func eval(script string, args ...any) (any, error) {
	conn := pool.Get()
	defer conn.Close()
	reply, err := conn.Do("EVAL", append([]any{script, 0}, args...)...)
	if err != nil {
		log.Print(err)
	}
	return reply, err
}

func markRunning(id string) (attempt string, ok bool) {
	attempt, err := redis.String(eval(mark, id, time.Now().Add(time.Minute).Unix(), version))
	return attempt, err == nil
}

func perform(id, attempt string) {
	log.Print("performing ", id)
	eval(finish, id, attempt)
}

func start(id string) {
	if version == "fixed" {
		if attempt, ok := markRunning(id); ok {
			go perform(id, attempt)
		}
		return
	}
	go func() {
		if attempt, ok := markRunning(id); ok {
			perform(id, attempt)
		}
	}()
}

func send() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if _, err := eval(enqueue, lines.Text()); err != nil {
			fmt.Println("unknown", err)
		} else {
			fmt.Println("accepted")
		}
	}
}

func main() {
	if os.Args[1] == "send" {
		send()
		return
	}
	for {
		ids, _ := redis.Strings(eval(list, time.Now().Unix()))
		for _, id := range ids {
			start(id)
		}
		time.Sleep(5 * time.Second)
	}
}
