using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Tests.Sessions;

namespace ActorBroker.Tests.Controller;

public sealed class MetadataHistoryTests : SessionKit
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_partition_that_loses_its_majority_and_its_leader_is_reported_once(bool isOfflineFirst)
    {
        var (one, two, id) = (new NodeId(1), new NodeId(2), Guid.NewGuid());
        var image = (Image with { Nodes = Cluster(new NodeImage(one, "a", 1, null), new NodeImage(two, "b", 1, null)) })
            .With(new TopicImage(id, "t", false, [new PartitionImage(0, [one, two], one, new(1))], []));
        IMetadataEvent offline = new NodeStatusChanged(2, IsAlive: false, IsDrained: false, IsLeaving: false);
        IMetadataEvent leaderless = new InSyncChanged([new LaggingReplicas(id, 0, 1, [1, 2])]);
        var (state, trail) = (new MetadataState(image, 0, 1), new EventRecorder(Client, one, Node().Clock));

        foreach (var change in isOfflineFirst ? new[] { offline, leaderless } : [leaderless, offline])
        {
            new MetadataHistory(state.Image, one).WhenCommitted([change], trail, null)(true);
            state = state.Apply([change], state.Image.Version + 1);
        }

        Assert.Equal([EventKinds.Election, EventKinds.Node], Client.ReceiveN(2).Select(each => ((WriteEvent)each).Event.Kind).Order());
        ExpectNothing(Client);
    }
}
