using ActorBroker.Client;
using ActorBroker.Tests.Support;
using Akka.Actor;
using static ActorBroker.MultiNode.Releases.ReleasedData;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Each release adds a node's data folder to the repository as <c>release-VERSION.zip</c>, and all later versions must read it.
/// After setting a new version in Directory.Build.props, run <c>ACTORBROKER_REGENERATE=1 dotnet test tests/ActorBroker.MultiNode --filter
/// ReleasedData</c>, and build again.</summary>
public sealed class ReleasedDataSpec
{
    private const string Prefix = "release-";
    private const string ReleaseCandidateZip = $"{Prefix}1.0.0-rc.1.zip";

    public static TheoryData<string> Releases => [.. Fixtures.Named(Prefix)];

    [Fact]
    public async Task A_data_fixture_exists_for_the_current_version()
    {
        var name = $"{Prefix}{Fixtures.Version}.zip";
        if (Fixtures.IsRegenerating)
        {
            using var folder = new TemporaryFolder();
            var data = Path.Combine(folder.Path, "data");
            await WithNodeAsync(data, WriteOrdersAsync);
            await WithNodeAsync(data, WritePaymentsAsync);
            await WithNodeAsync(data, WriteKeysAsync);
            await WithNodeAsync(data, WriteNewerAsync);
            await WithNodeAsync(data, WriteHiddenAsync);
            await WithNodeAsync(data, WriteErasuresAsync);

            Fixtures.Store(data, name);
            return;
        }

        Assert.Contains(name, Fixtures.Named(Prefix));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Data_of_each_release_is_readable_and_writable(string release)
    {
        using var folder = new TemporaryFolder();
        var data = Path.Combine(folder.Path, "data");
        Fixtures.Unpack(release, data);
        string[] topics = release == ReleaseCandidateZip
            ? ["orders", "payments", "state"]
            : ["__connect.main.descriptions", .. IsAtLeast(release, 1, 3) ? [Accounts] : Array.Empty<string>(),
                .. IsAtLeast(release, 1, 5) ? [Drafts] : Array.Empty<string>(),
                "orders", "payments", .. IsAtLeast(release, 1, 4) ? [People] : Array.Empty<string>(), Reminders, "state"];
        await WithNodeAsync(data, (client, admin) => VerifyAsync(client, admin, topics));
        await WithNodeAsync(data, (client, admin) => VerifyAsync(client, admin, topics));    // rereads what this version stored
        if (release != ReleaseCandidateZip)
        {
            await WithNodeAsync(data, VerifyNewerAsync);
        }

        if (IsAtLeast(release, 1, 3))
        {
            await WithNodeAsync(data, VerifyKeysAsync);
        }

        if (IsAtLeast(release, 1, 4))
        {
            await WithNodeAsync(data, VerifyErasuresAsync);
        }

        if (IsAtLeast(release, 1, 5))
        {
            await WithNodeAsync(data, VerifyHiddenAsync);
        }
    }

    private static bool IsAtLeast(string release, int major, int minor) =>
        System.Version.Parse(Path.GetFileNameWithoutExtension(release).Split('-')[1]) >= new Version(major, minor);

    private static async Task WithNodeAsync(string data, Func<BrokerClient, BrokerAdmin, Task> work)
    {
        // The fixtures' committed offsets and trash get older than the default retentions.
        var options = new BrokerNodeOptions
        {
            DataFolder = data,
            Set = ["broker.groups.offsets-retention=3650d", "broker.cluster.trash-retention=3650d"],
        };
        await using var node = await BrokerNode.StartAsync(options);
        using var system = ActorSystem.Create(
            "application", $$"""akka.loglevel = ERROR, actorbroker.client.contact-points = ["{{node.Bootstrap}}"]""");
        using var admin = new BrokerAdmin(node.Bootstrap);
        await work(BrokerClient.Get(system), admin);
        await system.Terminate();
    }

    private static async Task VerifyAsync(BrokerClient client, BrokerAdmin admin, string[] topics)
    {
        Assert.Equal(topics, (await admin.ListTopicsAsync()).Select(topic => topic.Name).Order(StringComparer.Ordinal));
        await VerifyOrdersAsync(client, admin);
        await VerifyPaymentsAsync(client, admin);
    }
}
