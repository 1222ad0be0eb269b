using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Authorization;

namespace ActorBroker.Tests.Sessions;

/// <summary>Tests which requests the audit log records as changes.</summary>
public sealed class AuditedChangesTests : KafkaKit
{
    [Fact]
    public void An_erasure_is_audited_without_its_keys_and_its_checks_are_not()
    {
        var request = new DeleteRecordsRequest { Topics = [new() { Name = "people", Partitions = [new()] }], CheckErasure = new() };
        Assert.Null(AuditedChanges.Of(request, Image, autoCreate: false));

        request.Erase = new() { Keys = [new() { Key = "ann"u8.ToArray() }] };
        Assert.Equal(["people-0: erase 1 key"], AuditedChanges.Of(request, Image, autoCreate: false));
    }

    [Fact]
    public void Auto_created_topic_is_audited()
    {
        Topic("old");
        var request =
            new MetadataRequest
            {
                Topics = [new() { Name = "old" }, new() { Name = "new" }, new() { Name = "no name" },
                    new() { Name = "__consumer_offsets" }],
            };

        Assert.Equal(["new: created by asking for it"], AuditedChanges.Of(request, Image, autoCreate: true));
        Assert.Null(AuditedChanges.Of(request, Image, autoCreate: false));
        request.AllowAutoTopicCreation = false;
        Assert.Null(AuditedChanges.Of(request, Image, autoCreate: true));
    }
}
