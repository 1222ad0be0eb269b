namespace ActorBroker.Client.Tests.Retrying;

[Collection(nameof(RetryNode))]
public sealed class RetryAdminTests(RetryNode node)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refused_retries_leave_the_dead_letter_topic_as_it_was(bool existed)
    {
        var (admin, group) = (node.Client.Admin, $"refused-{existed}");
        if (existed)
        {
            await admin.CreateTopicAsync(new NewTopic($"{group}.dead-letters", 1));
        }

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => admin.SetRetriesAsync(group, RetrySettings.After("300d")));

        Assert.Equal(SessionError.InvalidConfig, refused.Error);
        Assert.Equal(existed, await admin.FindTopicAsync($"{group}.dead-letters") is not null);
    }
}
