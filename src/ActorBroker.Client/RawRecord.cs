// A record whose key and value are not deserialized.
global using RawRecord = ActorBroker.Client.ConsumeResult<byte[]?, byte[]?>;
