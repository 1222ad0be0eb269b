using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.WebConsole.Tests.Api;

namespace ActorBroker.WebConsole.Tests.Authorization;

/// <summary>A new route, request or extension field fails here until <see cref="HttpCases"/> or <see cref="KafkaCases"/> says who may use
/// it. Each permission is granted to a group of its own, so a token has the permissions that its groups name.</summary>
public sealed class AuthorizationTests : IAsyncLifetime, IDisposable
{
    /// <summary>Nothing listens there. Single sign-on is configured only for the routes that it adds.</summary>
    private readonly string _issuerUrl = $"http://127.0.0.1:{FreePorts.Take()}";
    private readonly TokenIssuer _issuer = new();
    private readonly TemporaryFolder _keys = new();
    private readonly ConcurrentQueue<string> _failures = [];
    private TestCluster _cluster = null!;
    private int _users;

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(isSecured: true, settings: $$"""
        {{_issuer.ConfigIn(_keys.Path)}}
        broker.security.oauth { issuer = "{{_issuerUrl}}", console { client-id = console, url = "http://localhost" } }
        broker.security.super-users = root
        broker.kafka.mechanisms = "SCRAM-SHA-256, OAUTHBEARER"
        broker { topics.auto-create = on, groups.offsets-partitions = 1, transactions.state-partitions = 1 }
        """);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _issuer.Dispose();
        _keys.Dispose();
    }

    [Fact]
    public async Task Every_route_request_and_extension_field_has_an_authorization_case_that_holds()
    {
        await using var hidden = await PermissionsTests.CreateHiddenAsync(_cluster);
        var cases = await PrepareCasesAsync();
        string[] surface = [.. Surface.RoutesOf(_cluster), .. Surface.Requests, .. Surface.TaggedFields];
        string[] covered = [.. cases.SelectMany(each => each.Covers())];
        foreach (var name in surface.Except(covered)) _failures.Enqueue($"{name} has no case: add one to HttpCases or KafkaCases");
        foreach (var name in covered.Except(surface)) _failures.Enqueue($"{name} has a case, but is not served");

        // Together, because the node delays each refusal.
        var expired = Token("root", "'exp': 1");
        await Parallel.ForEachAsync(cases.Where(each => each is not ({ Access: Public } or HttpCase { IsProbe: true })),
            new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (each, _) =>
            {
                await ExpectAsync(each, Verdict.Unauthenticated, null, "no credentials");
                if (each is HttpCase) await ExpectAsync(each, Verdict.Unauthenticated, expired, "an expired token");
            });

        // The lists come first, because the other requests change them.
        foreach (var each in cases.OrderBy(each => each.Access is not Filtered)) await CheckAsync(each);

        Assert.True(_failures.IsEmpty, string.Join('\n', _failures));
    }

    private static AccessRule[] RulesOf(Access access) =>
    [
        .. ((access as Needs)?.Permissions ?? (access as Filtered)?.Permissions ?? "").Split(", ", StringSplitOptions.RemoveEmptyEntries)
            .Select(permission => PermissionsTests.Rule("", permission)),
    ];

    private static string GroupOf(AccessRule rule) => $"{rule.Operation}-{rule.Resource}-{rule.Name}";

    private async Task<AccessCase[]> PrepareCasesAsync()
    {
        await KeyTests.CreateIndexedAsync(_cluster, "t");
        await PermissionsTests.PrepareRouteCasesAsync(_cluster);
        await using var producer = _cluster.Client.CreateProducer<string, string>(new() { TransactionalId = "hidden" });
        await using var transaction = await producer.BeginTransactionAsync();
        using var administrator = new ConsoleClient(_cluster.Address, TestCluster.Administrator);
        var (trash, schema) = (await administrator.GetAsync("trash"), await administrator.GetAsync("/subjects/hidden-value/versions/1"));
        var topicId = _cluster.Nodes[0].Metadata.Current.Topic("t")!.Id;
        AccessCase[] cases = [.. KafkaCases.All(topicId), .. new HttpCases($"{trash["items"]![0]!["id"]}", $"{schema["guid"]}").All];
        var rules = cases.SelectMany(each => RulesOf(each.Access)).SelectMany(rule => PermissionsTests.WrongFor(rule).Append(rule));
        await _cluster.Admin.CreateAclsAsync([.. rules.Distinct().Select(rule => rule with { Principal = $"Group:{GroupOf(rule)}" })]);
        return cases;
    }

    private async Task CheckAsync(AccessCase request)
    {
        var rules = RulesOf(request.Access);
        switch (request.Access)
        {
            case Public:
                await ExpectAsync(request, Verdict.Served, null, "no credentials");
                break;
            case NodesOnly:
                await ExpectAsync(request, Verdict.Unauthenticated, Token("root"), "a super user's token");
                break;
            case Filtered { Secret: var secret }:
                await Eventually.GetAsync(() => SendAsRootAsync(request), HasSecret, what: request.Covers().Last());
                var response = await ExpectAsync(request, Verdict.Served, rules);
                if (HasSecret(response)) _failures.Enqueue($"{request.Covers().Last()} reveals {secret}: {response}");
                break;

                bool HasSecret(string text) => text.Contains(secret, StringComparison.Ordinal);
            default:
                foreach (var lacking in rules)
                {
                    var wrong = PermissionsTests.WrongFor(lacking)
                        .Where(rule => rule.Name == lacking.Name || request.Access is Needs { AnyTopicSuffices: false });
                    await ExpectAsync(request, Verdict.Forbidden, [.. rules.Except([lacking]).Union(wrong)]);
                }

                await ExpectAsync(request, Verdict.Served, rules);
                break;
        }
    }

    private async Task<string> SendAsRootAsync(AccessCase request) => (await request.SendAsync(_cluster, Token("root"))).Response;

    /// <summary>Each request has a new user, so that none is throttled for its refusals.</summary>
    private Task<string> ExpectAsync(AccessCase request, Verdict expected, AccessRule[] permissions)
    {
        var groups = $"'groups': [{string.Join(", ", permissions.Select(rule => $"'{GroupOf(rule)}'"))}]";
        return ExpectAsync(request, expected, Token($"user-{++_users}", groups), groups);
    }

    private async Task<string> ExpectAsync(AccessCase request, Verdict expected, string? token, string credentials)
    {
        var (verdict, response) = await request.SendAsync(_cluster, token);
        if (verdict != expected)
        {
            _failures.Enqueue($"{string.Join(", ", request.Covers())} is {verdict}, not {expected}, with {credentials}: {response}");
        }

        return response;
    }

    private string Token(string user, string claim = "'groups': []") => _issuer.Issue($"'iss': '{_issuerUrl}', 'sub': '{user}', {claim}");
}
