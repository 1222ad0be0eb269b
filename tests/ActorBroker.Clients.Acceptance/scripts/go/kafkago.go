package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func kafkaGoProduce() {
	writer := kafka.Writer{
		Addr:         kafka.TCP(brokers...),
		Topic:        topic,
		RequiredAcks: kafka.RequireAll,
		BatchSize:    1,
		MaxAttempts:  60,
		ErrorLogger:  log.Default(),
	}
	produce(func(value []byte) error {
		return writer.WriteMessages(context.Background(), kafka.Message{Value: value})
	})
}

func kafkaGoGroup() {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:        brokers,
		GroupID:        topic,
		Topic:          topic,
		MaxWait:        time.Second,
		CommitInterval: 100 * time.Millisecond,
		ErrorLogger:    log.Default(),
	})
	for {
		if message, err := reader.ReadMessage(context.Background()); err != nil {
			log.Print(err)
		} else {
			fmt.Println(string(message.Value))
		}
	}
}
