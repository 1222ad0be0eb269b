using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Cluster;

public sealed class ContactListTests
{
    /// <summary>A partitioned node still responds, but with stale metadata.</summary>
    [Fact]
    public void Last_responder_is_tried_first_and_a_deprioritized_node_last()
    {
        var contacts = new ContactList(["a", "b", "c"]);
        contacts.Remember("b");
        Assert.Equal("b a c", string.Join(' ', contacts.InOrder([])));
        contacts.Deprioritize("b");
        Assert.Equal("a c b", string.Join(' ', contacts.InOrder([])));
        contacts.Remember("c");
        Assert.Equal("c a b", string.Join(' ', contacts.InOrder([])));
    }
}
