// A worker that retries a failed task after five seconds, through a sorted set. With VERSION=buggy it takes a due
// task out of that set before it queues the task again.
package main

import (
	"encoding/json"
	"log"
	"os"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

const (
	popDue = `local due = redis.call('ZRANGEBYSCORE', 'delay', 0, ARGV[1])
	redis.call('ZREMRANGEBYSCORE', 'delay', 0, ARGV[1])
	`
	queueDue = `for _, task in ipairs(due) do redis.call('XADD', 'retries', '*', 'message', task) end`
	delay    = `redis.call('ZADD', 'delay', ARGV[3], ARGV[4]) redis.call('XACK', ARGV[1], 'billing', ARGV[2])`
)

var pool = redis.Pool{MaxIdle: 4, Dial: func() (redis.Conn, error) {
	const limit = 20 * time.Second
	return redis.DialURL(os.Getenv("REDIS_URL"), redis.DialConnectTimeout(limit), redis.DialReadTimeout(limit), redis.DialWriteTimeout(limit))
}}

func do(command string, args ...any) (any, error) {
	conn := pool.Get()
	defer conn.Close()
	reply, err := conn.Do(command, args...)
	if err != nil && !strings.HasPrefix(err.Error(), "BUSYGROUP") {
		log.Print(command, ": ", err)
		time.Sleep(5 * time.Second)
	}
	return reply, err
}

func moveDue() {
	now := time.Now().Unix()
	if os.Getenv("VERSION") == "fixed" {
		do("EVAL", popDue+queueDue, 0, now)
		return
	}
	due, _ := redis.Strings(do("EVAL", popDue+"return due", 0, now))
	for _, task := range due {
		do("XADD", "retries", "*", "message", task)
	}
}

func record(id string) error {
	file, err := os.OpenFile(os.Getenv("EFFECTS"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteString(id + "\n"); err != nil {
		return err
	}
	return file.Sync()
}

func handle(stream string, entries any) {
	for _, entry := range entries.([]any) {
		position := entry.([]any)[0]
		fields, _ := redis.StringMap(entry.([]any)[1], nil)
		var task struct{ ID string }
		if json.Unmarshal([]byte(fields["message"]), &task) != nil || task.ID == "" {
			log.Print("dropping a malformed task")
		} else if err := record(task.ID); err != nil {
			log.Print("retrying ", task.ID, " in 5 s: ", err)
			do("EVAL", delay, 0, stream, position, time.Now().Unix()+5, fields["message"])
			continue
		}
		do("XACK", stream, "billing", position)
	}
}

// consume claims the tasks that have been pending for 30 s, and then waits for new ones.
func consume() {
	for _, stream := range []string{"orders", "retries"} {
		if claimed, err := redis.Values(do("XAUTOCLAIM", stream, "billing", os.Getpid(), 30000, 0)); err == nil {
			handle(stream, claimed[1])
		} else {
			do("XGROUP", "CREATE", stream, "billing", 0, "MKSTREAM")
		}
	}
	streams, _ := redis.Values(do("XREADGROUP", "GROUP", "billing", os.Getpid(), "COUNT", 10, "BLOCK", 10000, "STREAMS", "orders", "retries", ">", ">"))
	for _, stream := range streams {
		handle(string(stream.([]any)[0].([]byte)), stream.([]any)[1])
	}
}

func main() {
	do("XGROUP", "CREATE", "retries", "billing", 0, "MKSTREAM")
	go func() {
		for range time.Tick(5 * time.Second) {
			moveDue()
		}
	}()
	for {
		consume()
	}
}
