using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Links;

/// <summary>A copy never grants more than its source, although the target refuses some ACLs that the source has.</summary>
public sealed class WithheldAclTests
{
    private static readonly AccessRule Shop = new(ResourceKind.Topic, "shop.", true, "User:ann", "*", AccessOperation.Read, true);
    private static readonly AccessRule Other = Shop with { Name = "logs." };
    private static readonly AccessRule Range = Other with { Host = "10.0.7.9/24", IsAllowed = false };
    private static readonly AccessRule Refused = Shop with { Name = "shop.salaries", Principal = "Group:interns", IsAllowed = false };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Link_withholds_an_allow_while_the_source_has_a_deny_that_the_target_refuses(bool wasCopied)
    {
        await using BrokerNode sourceNode = await BrokerNode.StartAsync(), targetNode = await BrokerNode.StartAsync();
        using BrokerAdmin source = new(sourceNode.Bootstrap), target = new(targetNode.Bootstrap);
        Dictionary<string, string> status = [];
        await source.CreateAclsAsync([Shop, Other, Range]);
        if (wasCopied) Assert.Equal([Shop, Other, Range], await SyncAsync());

        await EarlierAcls.StoreAsync(sourceNode, Refused);

        Assert.Equal([Other, Range], await SyncAsync());
        Assert.Contains($"without the refused ACL '{Refused}'", status[$"acl {Shop}"], StringComparison.Ordinal);
        var plan = await CliRun.OfAsync("migrate", "plan", "--from", sourceNode.Bootstrap, "--bootstrap", targetNode.Bootstrap);
        Assert.Matches("not copied: the ACL Group:interns .*groups-claim", plan.Output);
        Assert.Matches(@"not copied: the ACL User:ann from \* may read topic shop\.\*: it would grant more", plan.Output);

        await source.DeleteAclsAsync([Refused]);
        Assert.Equal([Shop, Other, Range], await SyncAsync());

        // The first round announces, the second creates, and the third must change nothing.
        async Task<HashSet<AccessRule>> SyncAsync()
        {
            for (var round = 0; round < 3; round++)
            {
                status = await new AccessSync(source, target) { Announces = true }.SyncAclsAsync(status, default);
            }

            return [.. await target.ListAclsAsync()];
        }
    }
}
