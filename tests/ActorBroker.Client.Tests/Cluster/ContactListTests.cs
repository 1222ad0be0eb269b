using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Cluster;

public sealed class ContactListTests
{
    /// <summary>A partitioned node still responds, but with stale metadata.</summary>
    [Fact]
    public void Who_answered_last_is_asked_first_and_who_is_doubted_last()
    {
        var contacts = new ContactList(["a", "b", "c"]);
        contacts.Remember("b");
        Assert.Equal("b a c", string.Join(' ', contacts.InOrder([])));
        contacts.Doubt("b");
        Assert.Equal("a c b", string.Join(' ', contacts.InOrder([])));
        contacts.Remember("c");
        Assert.Equal("c a b", string.Join(' ', contacts.InOrder([])));
    }
}
