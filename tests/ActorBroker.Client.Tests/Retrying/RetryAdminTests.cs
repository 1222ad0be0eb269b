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

    [Theory]
    [InlineData("unset", null, "-1")]
    [InlineData("chosen", "86400000", "86400000")]
    public async Task Existing_dead_letter_topic_keeps_its_records_unless_it_has_a_retention_of_its_own(
        string group, string? own, string expected)
    {
        var (admin, letters) = (node.Client.Admin, $"{group}.dead-letters");
        await admin.CreateTopicAsync(new NewTopic(letters, 1, Configs: own is null ? null : new Dictionary<string, string>
        {
            ["retention.ms"] = own,
        }));

        await admin.SetRetriesAsync(group, RetrySettings.After("1s"));

        Assert.Equal(expected, (await admin.DescribeConfigsAsync(letters)).Single(entry => entry.Name == "retention.ms").Value);
    }
}
