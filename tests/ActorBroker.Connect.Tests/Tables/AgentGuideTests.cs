using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Catalogs;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node.Tests;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Runs rsyslog and collectd with the configurations, commands and expected output of their guides.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class AgentGuideTests : IDisposable
{
    private static readonly string Installed = Path.Combine(ClientPrograms.Folder, "agents", "usr");

    private static readonly ClientProgram Agents = new(
        "rsyslog or collectd", ".ci/install", () => Task.FromResult(Directory.Exists(Installed)));

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Take();
    private NodeProcess? _node;

    private string Bootstrap => $"127.0.0.1:{_port}";

    private string InputSocket => Path.Combine(_folder.Path, "input");

    [SkippableFact]
    public async Task Logs_from_rsyslog_reach_the_table_and_outlast_a_killed_node()
    {
        var config = await PrepareAsync("rsyslog", $"""
            global(workDirectory="{_folder.Path}" localHostname="web-1" processInternalMessages="on")
            module(load="imuxsock" SysSock.Name="{InputSocket}" SysSock.IgnoreTimestamp="off" SysSock.UseSpecialParser="off")
            """);
        var modules = Path.GetDirectoryName(Directory.GetFiles($"{Installed}/lib", "omkafka.so", SearchOption.AllDirectories).Single())!;
        await using var rsyslog = ChildProcess.Start($"{Installed}/sbin/rsyslogd", ["-n", "-iNONE", "-f", config, "-M", modules]);
        using var input = await ConnectAsync(rsyslog, SocketType.Dgram);

        await SendAsync(input, "<11>billing: card \"4242\" declined", "<14>legacy: caf\u00e9 in a\\b\nc");
        await ExpectGuideOutputAsync("rsyslog");
        await ExpectAsync("select trim(message) from logs where program = 'legacy'", @"caf? in a\b#012c");
        await SendAsync(input, $"<14>{TimeProvider.System.GetUtcNow().AddHours(2):s}Z clock: wrong", "<14>clock: right");
        await ExpectAsync("select count(*), count_if(time > now()) from logs where program = 'clock'", "2 1");

        KillNode();
        await SendAsync(input, Enumerable.Range(0, 3000).Select(number => $"<14>outage: {number}"));
        await StartNodeAsync();
        await ExpectAsync("select count(distinct message) from logs where program = 'outage'", "3000");
    }

    [SkippableFact]
    public async Task Metrics_from_collectd_reach_the_table_and_outlast_a_killed_node()
    {
        var config = await PrepareAsync("collectd", $"""
            Hostname "web-2"
            BaseDir "{_folder.Path}"
            PluginDir "{Installed}/lib/collectd"
            TypesDB "{Installed}/share/collectd/types.db"
            LoadPlugin unixsock
            <Plugin unixsock>
              SocketFile "{InputSocket}"
            </Plugin>
            """);
        await using var collectd = ChildProcess.Start($"{Installed}/sbin/collectd", ["-f", "-C", config]);
        using var input = await ConnectAsync(collectd, SocketType.Stream);

        string[] loads = ["0.5", "nan", "inf", "1.5"];
        await SendAsync(input, loads.Select((load, second) => $"PUTVAL web-1/load/load {1798833600 + second}:{load}:0.25:0.1\n"));
        await ExpectGuideOutputAsync("collectd");
        await ExpectAsync("select count(distinct decode(_value)->>'$[0].plugin') from metrics", "3");

        KillNode();
        await SendAsync(input, Enumerable.Range(0, 50).Select(number => $"PUTVAL web-1/outage/gauge-{number} N:1\n"));
        await StartNodeAsync();
        await ExpectAsync("select count(*) from metrics where contains(decode(_value), 'outage')", "50");

        await using (var harness = new ConnectHarness(Bootstrap))
        {
            await using var producer = harness.Client.CreateProducer<byte[], byte[]>();
            byte[][] values =
            [
                [.. "not json"u8], [0xFF], [.. """[{"values":["x"],"plugin":"load"}]"""u8],
                [.. """[{"values":[1],"dsnames":{"a":1},"plugin":"load"}]"""u8],
                [.. """[{"values":[1],"dsnames":["shortterm"],"time":"noon","plugin":"load"}]"""u8],
                [.. """[{"values":[1],"dsnames":["shortterm"],"time":1e300,"plugin":"load"}]"""u8],
            ];
            foreach (var value in values) await producer.SendAsync(new("metrics", null, value));
        }

        await ExpectGuideOutputAsync("collectd");
    }

    public void Dispose()
    {
        KillNode();
        _folder.Dispose();
    }

    /// <summary>Starts a node, and creates the guide's topic.</summary>
    /// <param name="preamble">What the agent needs to run in the test's folder.</param>
    /// <returns>The agent's configuration file.</returns>
    private async Task<string> PrepareAsync(string agent, string preamble)
    {
        await Agents.RequireAsync();
        await StartNodeAsync();
        var create = Manual.BlocksOf($"{agent}.md", "sh").Split('\n')[0].Split(' ').Skip(1).Select(word => word.Trim('\''));
        (await CliRun.OfAsync([.. create, "--config", "table.commit.interval.ms=200", "-b", Bootstrap])).Ok();
        var config = Manual.BlocksOf($"{agent}.md", agent).Replace("127.0.0.1:9092", Bootstrap, StringComparison.Ordinal);
        Assert.Contains(Bootstrap, config, StringComparison.Ordinal);
        var path = Path.Combine(_folder.Path, "agent.conf");
        await File.WriteAllTextAsync(path, $"{preamble}\n{config}");
        return path;
    }

    private async Task StartNodeAsync()
    {
        _node = NodeProcess.Start("--data", $"{_folder.Path}/data", "--kafka-port", $"{_port}", "--http-port", "0", "--akka-port", "0");
        await _node.ReadyAsync();
    }

    private void KillNode()
    {
        _node?.Dispose();
        _node = null;
    }

    private async Task<Socket> ConnectAsync(ChildProcess agent, SocketType type)
    {
        var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified);
        await Eventually.TrueAsync(() =>
        {
            Assert.False(agent.HasExited, agent.Output);
            return Xunit.Record.Exception(() => socket.Connect(new UnixDomainSocketEndPoint(InputSocket))) is null;
        });
        return socket;
    }

    /// <summary>Sends Latin-1, so that an accented letter is invalid UTF-8.</summary>
    private static async Task SendAsync(Socket input, params IEnumerable<string> messages)
    {
        foreach (var message in messages) await input.SendAsync(Encoding.Latin1.GetBytes(message)).WaitAsync(ConnectHarness.TimeLimit);
    }

    private async Task ExpectGuideOutputAsync(string agent)
    {
        // A query also reads the log, so only the status proves that the table is written: no lag, some records, no dead letters.
        await Eventually.GetAsync(
            () => CliRun.OfAsync("connect", "status", "-b", Bootstrap),
            status => Regex.IsMatch(status.Output, @" 0 records +[1-9]\d* +0 "), ConnectHarness.TimeLimit);
        var sql = Manual.BlocksOf($"{agent}.md", "sh").Split('"')[1].Replace("\\\n", "", StringComparison.Ordinal);
        await ExpectAsync(sql, Manual.BlocksOf($"{agent}.md", "text"));
    }

    /// <summary>Waits until a query's output has these lines, whatever the widths of its columns.</summary>
    private async Task ExpectAsync(string sql, string lines)
    {
        await Eventually.GetAsync(
            () => CatalogNode.QueryAsync(Bootstrap, _folder.Path, [sql]),
            run => !Unpadded(lines).Except(Unpadded(run.Output)).Any(), ConnectHarness.TimeLimit, sql, lines);

        static string[] Unpadded(string text) => Regex.Replace(text, " +", " ").Split('\n', StringSplitOptions.TrimEntries);
    }
}
