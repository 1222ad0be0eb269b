// Drives sarama and kafka-go. Usage: CLIENT COMMAND BROKERS TOPIC. The group is named after the topic.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"
)

var (
	brokers    []string
	topic      string
	inputEnded = make(chan struct{})
)

func main() {
	commands := map[string]func(){
		"sarama produce":   saramaProduce,
		"sarama group":     saramaGroup,
		"sarama offset":    saramaOffset,
		"kafka-go produce": kafkaGoProduce,
		"kafka-go group":   kafkaGoGroup,
	}
	brokers, topic = strings.Split(os.Args[3], ","), os.Args[4]
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		close(inputEnded)
	}()
	commands[os.Args[1]+" "+os.Args[2]]()
}

// Sends 0, 1, 2 and so on until the input ends. Only the client retries: an error that reaches the application is fatal.
func produce(send func(value []byte) error) {
	for next := 0; ; next++ {
		select {
		case <-inputEnded:
			return
		case <-time.After(10 * time.Millisecond):
			check(send([]byte(strconv.Itoa(next))))
			fmt.Println(next)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
