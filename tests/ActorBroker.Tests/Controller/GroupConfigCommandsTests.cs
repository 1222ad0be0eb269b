using System.Collections.Immutable;
using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;

namespace ActorBroker.Tests.Controller;

public sealed class GroupConfigCommandsTests
{
    private readonly FakeMetadataLeader _leader = new();

    [Fact]
    public void A_change_is_validated_with_earlier_ones_that_are_not_committed_yet()
    {
        Change(GroupConfigured.HeartbeatInterval, 20_000);
        Change(GroupConfigured.SessionTimeout, 10_000);
        _leader.Commit();

        Assert.Equal(ControllerError.InvalidConfig, Assert.Single(_leader.Replies.OfType<ControllerRefused>()).Error);
        Assert.Equal(new GroupConfigured("g", null, 20_000), _leader.Committed.GroupConfigs["g"]);
    }

    [Fact]
    public void The_stored_format_stays_readable()
    {
        const string Event = """{"Group":"g","SessionTimeoutMs":60000,"HeartbeatIntervalMs":null}""";
        var snapshot =
            $$"""{"ClusterId":"{{Guid.Empty}}","ProducerIdsEnd":0,"MoveNumbersEnd":1,"Nodes":[],"Topics":[],"Groups":[{{Event}}]}""";
        var stored = (StoredCluster)StateSerializer.Read(StateSerializer.SnapshotManifest, Encoding.UTF8.GetBytes(snapshot));

        Assert.Equal(new GroupConfigured("g", 60_000), StateSerializer.Read("group-configured-1", Encoding.UTF8.GetBytes(Event)));
        Assert.Equal(new GroupConfigured("g", 60_000), MetadataState.From(stored, 1).Image.GroupConfigs["g"]);
        Assert.Contains(Event, Encoding.UTF8.GetString(StateSerializer.Write(stored)), StringComparison.Ordinal);
    }

    private void Change(string name, int value) => GroupConfigCommands.Execute(
        _leader,
        new ConfigureGroup(default, "g", ImmutableDictionary<string, int?>.Empty.Add(name, value), 45_000, 5_000, ValidateOnly: false),
        FakeMetadataLeader.Sender);
}
