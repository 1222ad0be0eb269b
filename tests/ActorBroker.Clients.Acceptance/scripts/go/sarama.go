package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0 // has OffsetFetch 7, the first version with UNSTABLE_OFFSET_COMMIT
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	return config
}

func saramaProduce() {
	config := saramaConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = 300
	producer := must(sarama.NewSyncProducer(brokers, config))
	produce(func(value []byte) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value)})
		return err
	})
}

func saramaGroup() {
	group := must(sarama.NewConsumerGroup(brokers, topic, saramaConfig()))
	for {
		if err := group.Consume(context.Background(), []string{topic}, printer{}); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}

// Prints the committed offset of partition 0 at once, and that of partition 1 when the input ends.
func saramaOffset() {
	manager := must(sarama.NewOffsetManagerFromClient(topic, must(sarama.NewClient(brokers, saramaConfig()))))
	for _, partition := range []int32{0, 1} {
		offset, _ := must(manager.ManagePartition(topic, partition)).NextOffset()
		fmt.Println(offset)
		<-inputEnded
	}
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error { return nil }

func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println(string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}
