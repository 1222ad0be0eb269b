using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Runs the commands of the security guide from top to bottom, with its three nodes on one machine.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SecurityGuideTests : IDisposable
{
    private const string Page = "security.md", MutualTls = "Mutual TLS (mTLS)", MutualTlsPort = "9095";

    private readonly Terminal _terminal = new();
    private readonly Recipe _recipe = new(Page);

    public SecurityGuideTests()
    {
        _terminal.Replacements["etc/actorbroker/secure"] = _terminal.PathOf("secure").TrimStart('/');
        _terminal.Replacements[MutualTlsPort] = $"{FreePorts.Take()}";
        foreach (var id in Enumerable.Range(1, 3)) _terminal.Replacements[$"broker-{id}.example.com"] = "127.0.0.1";
    }

    public void Dispose() => _terminal.Dispose();

    [SkippableFact]
    public async Task Each_command_does_what_the_guide_says()
    {
        await ClientPrograms.Kcat.RequireAsync();
        await _terminal.RunAsync(_recipe.Next("security init"));
        _terminal.LocalizeFiles("secure");
        await using ChildProcess first = StartNode(1), second = StartNode(2), third = StartNode(3);
        _terminal.Variables["ACTORBROKER_CLIENT_CONFIG"] =
            await _terminal.RunAsync($"{_recipe.Next("export")}\nprintenv ACTORBROKER_CLIENT_CONFIG");
        await _terminal.RetryAsync("actorbroker cluster nodes", "(?s)(online.*){3}");

        await WriteAsNewUserAsync();
        await WriteWithCertificateAsync();
        await ManageAclsAsync();
        await RenewCertificateAsync();
        _recipe.AssertFinished();
    }

    private ChildProcess StartNode(int id)
    {
        var (config, port) = ($"secure/node-{id}/node.hocon", id == 1 ? MutualTlsPort : $"{FreePorts.Take()}");
        var listener = Manual.Block(Page, MutualTls, "hocon").Replace(MutualTlsPort, port, StringComparison.Ordinal);
        File.AppendAllText(_terminal.PathOf(config), $"\n{_terminal.Localize(listener)}");
        return _terminal.Start($"exec actorbroker-node --config {config}");
    }

    private async Task WriteAsNewUserAsync()
    {
        await _terminal.RunAsync($"echo shop-password | {_recipe.Next("users set shop")}");
        await _terminal.RunAsync(_recipe.Next("acls allow shop writer"));
        await _terminal.RunAsync(_recipe.Next("topics create orders"));
        await _terminal.RunAsync(
            "sed -e '/^sasl.username=/s/=.*/=shop/' -e '/^sasl.password=/s/=.*/=shop-password/' "
                + "secure/client.properties > shop.properties");

        await _terminal.RunAsync("echo by-password | actorbroker produce orders -F shop.properties");

        await _terminal.RunAsync("actorbroker consume orders", "^by-password$");
        await _terminal.RunAsync("! actorbroker consume orders -F shop.properties 2>&1", "(?i)authoriz");
    }

    private async Task WriteWithCertificateAsync()
    {
        await _terminal.RunAsync($"cd secure\n{_recipe.Next("/CN=shop")}");
        await _terminal.RunAsync(_recipe.Next("acls allow shop writer"));
        var list = _recipe.Next("kcat");
        await _terminal.RunAsync($"cd secure\n{list}", "(?s)3 brokers.*topic \"orders\"");

        await _terminal.RunAsync($"cd secure\necho by-certificate | {list.Replace(" -L ", " -P -t orders ", StringComparison.Ordinal)}");

        await _terminal.RunAsync("actorbroker consume orders", "by-certificate");
    }

    private async Task ManageAclsAsync()
    {
        const string ListAll = "actorbroker acls list";
        foreach (var rule in (string[])["billing reader", "--from", "'shop.*'", "deny"]) await _terminal.RunAsync(_recipe.Next(rule));
        await _terminal.RunAsync(_recipe.Next("acls list"), @"10\.0\.7\.0/24");
        await _terminal.RunAsync(ListAll, "secrets");

        await _terminal.RunAsync(_recipe.Next("acls remove"));

        await _terminal.RetryAsync(ListAll, "(?s)^(?!.*secrets).*billing");
    }

    private async Task RenewCertificateAsync()
    {
        const string Serial = "openssl x509 -noout -serial";
        await _terminal.RunAsync($"cd secure\n{_recipe.Next("/CN=node-2")}");
        var renewed = await _terminal.RunAsync($"{Serial} -in secure/node-2/node.crt");

        await _terminal.RetryAsync($"openssl s_client -connect 127.0.0.1:9093 < /dev/null 2> /dev/null | {Serial}", $"^{renewed}$");

        await _terminal.RunAsync("actorbroker consume orders -b 127.0.0.1:9093", "by-password");
    }
}
