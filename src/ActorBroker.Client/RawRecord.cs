// A record with key and value as the bytes that they are.
global using RawRecord = ActorBroker.Client.ConsumeResult<byte[]?, byte[]?>;
