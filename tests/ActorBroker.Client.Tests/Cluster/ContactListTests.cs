using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Cluster;

public sealed class ContactListTests
{
    /// <summary>A node that is cut off from its cluster still responds, but with stale metadata, so the client needs a way to prefer other
    /// nodes.</summary>
    [Fact]
    public void Last_responder_is_tried_first_and_a_deprioritized_node_last()
    {
        var contacts = new ContactList(["a", "b", "c"]);
        contacts.MarkResponded("b");
        Assert.Equal("b a c", string.Join(' ', contacts.InOrder([])));
        contacts.Deprioritize("b");
        Assert.Equal("a c b", string.Join(' ', contacts.InOrder([])));
        contacts.MarkResponded("c");
        Assert.Equal("c a b", string.Join(' ', contacts.InOrder([])));
    }

    [Fact]
    public void Deprioritized_brokers_come_last_in_the_order_of_their_failures_until_they_respond()
    {
        var contacts = new ContactList(["a", "b", "c"]);
        contacts.MarkResponded("b");
        contacts.Deprioritize("b");
        contacts.Deprioritize("a");
        Assert.Equal("c b a", string.Join(' ', contacts.InOrder([])));
        contacts.MarkResponded("b");
        contacts.MarkResponded("c");
        contacts.MarkResponded("a");
        Assert.Equal("a b c", string.Join(' ', contacts.InOrder([])));
    }

    [Theory]
    [InlineData(false, "n:1 n:2 bootstrap")]
    [InlineData(true, "coordinator bootstrap n:1 n:2")]
    public void Admin_client_tries_its_last_responder_and_contact_points_before_the_metadata(bool prefersContactPoints, string expected)
    {
        var contacts = new ContactList(["bootstrap"], prefersContactPoints);
        contacts.MarkResponded("coordinator");

        Assert.Equal(expected, string.Join(' ', contacts.InOrder([Node(2), Node(1)])));

        static ClusterNode Node(int id) => new(new NodeId(id), new BrokerAddress("n", id), "");
    }
}
