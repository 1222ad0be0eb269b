using System.Net;
using ActorBroker.Client;
using static ActorBroker.WebConsole.Tests.Api.PermissionsTests;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>Who may see and undelete a hidden topic.</summary>
[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class UndeleteTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task The_topic_pages_lack_a_hidden_topic_until_it_is_undeleted()
    {
        var cluster = await fixture.UnsecuredAsync();
        var hidden = await HideAsync(cluster, "mislaid");
        Assert.DoesNotContain("mislaid", $"{await cluster.Api.GetAsync("topics?filter=mislaid")}", StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Api.TryAsync("GET", "topics/mislaid")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Api.TryAsync("GET", $"topics/{hidden}")).Status);

        await cluster.Api.SendAsync("POST", $"trash/{hidden}/restore", new { topic = "mislaid" });

        Assert.Equal(TrashNames.TopicIdOf(hidden), (await cluster.Admin.FindTopicAsync("mislaid"))!.Id);
        Assert.Contains("mislaid", $"{await cluster.Api.GetAsync("topics?filter=mislaid")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_undelete_needs_Read_and_Create_and_is_audited()
    {
        var cluster = await fixture.SecuredAsync();
        var (route, body) = ($"trash/{await HideAsync(cluster, "wages")}/restore", new { topic = "wages" });
        using var reader = await UserAsync(cluster, "wage-reader", "Read Topic wages");
        using var creator = await UserAsync(cluster, "wage-creator", "Describe Topic wages", "Create Topic wages");
        using var both = await UserAsync(cluster, "wage-undeleter", "Read Topic wages", "Create Topic wages");

        Assert.Equal(HttpStatusCode.Forbidden, (await reader.TryAsync("POST", route, body)).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await creator.TryAsync("POST", route, body)).Status);
        await both.SendAsync("POST", route, body);

        Assert.Equal(["42"], await cluster.ValuesAsync("wages"));
        await Eventually.GetAsync(() => AuditOfAsync(cluster, "wage-undeleter"), entries => entries.Any(each =>
            each is ("RestoreTrash", true, _) && each.What.EndsWith("wages as wages: done", StringComparison.Ordinal)));
    }

    private static async Task<string> HideAsync(TestCluster cluster, string topic)
    {
        await cluster.CreateAsync(topic);
        await cluster.SendAsync(Record(topic, null, "42"));
        var id = (await cluster.Admin.FindTopicAsync(topic))!.Id;
        await cluster.Admin.DeleteTopicAsync(topic);
        return TrashNames.HiddenNameOf(topic, id);
    }
}
