using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ActorBroker.Chaos.Checks;

/// <summary>Finds log lines that would puzzle an operator: warnings and errors that the injected faults do not explain, and output that is
/// not in the log format.</summary>
internal static partial class NodeLogs
{
    private const int ShownMax = 40;

    public static void Check(IEnumerable<string> folders, ITestOutputHelper output)
    {
        var strange = folders.SelectMany(folder => Directory.EnumerateFiles(folder, "*.log")).SelectMany(File.ReadLines)
            .Where(line => !Calm().IsMatch(line) && !Explained().IsMatch(line))
            .GroupBy(line => Digits().Replace(Time().Replace(line, ""), "#"))
            .OrderByDescending(lines => lines.Count())
            .ToArray();
        foreach (var lines in strange.Take(ShownMax))
        {
            output.WriteLine($"{lines.Count()} times: {lines.First()}");
        }

        Assert.True(strange.Length == 0, $"{strange.Length} kinds of lines in the logs of the nodes need an explanation");
    }

    /// <summary>Routine node output, and the harness's notes about the processes.</summary>
    [GeneratedRegex(
        "^[0-9-]+T[0-9:.]+Z (DEBUG|INFO) |^(ready|stopped) node=|^--- |^expelled: begins again$|^the node was isolated from its cluster; "
            + "restarting to rejoin$")]
    private static partial Regex Calm();

    /// <summary>Messages expected from an unreachable node, a full disk, a process killed during a write, or an overloaded
    /// machine.</summary>
    [GeneratedRegex(
        """
        (cannot\ be\ reached|was\ unreachable\ for\ too\ long|No\ contact\ with\ the\ metadata\ leader
        | was\ isolated\ for\ too\ long|excluded\ this\ node|has\ (answered|responded)\ yet
        | was\ isolated\ from\ the\ cluster\ at|node\ [0-9]+\ is\ offline)
        | No\ leader\ yet\ for\ .*\ (need\ a\ replica\ on\ a\ node\ that\ is\ not\ there|start\ the\ missing\ nodes)
        | Dropping\ unreachable\ replicas
        | No\ space\ left\ on\ device | disk-watch | the\ disk\ is\ full\ or\ has\ failed
        | refused:\ .*tall(y|ies)-.*\ (InvalidProducerEpoch|ProducerFenced)(\ \(and\ .*)?$    # the topology, whose transactions have 10 s, after a longer outage
        | refused:\ (lines|(transactional\ id\ )?__connect)[^\ ]*\ (InvalidProducerEpoch|ProducerFenced) | This\ producer\ is\ fenced    # a connector's, also when its coordinator had a wrong time of day
        | refused:\ kafka-java-[0-9-]+\ OutOfOrderSequenceNumber    # a batch behind one that no leader took; it is sent again, and its round is compared
        | its\ TLS\ handshake\ took\ longer    # cut off, or frozen, in the middle of it
        | Consumer's\ session\ with\ node\ .*\ is\ over:\ (the\ connection\ ended|a\ fetch\ was\ not\ answered|[0-9.:]+\ )    # connectors are clients, and lose nodes as all do,
        | WARN\ +(client|actorbroker-client|connect)\ .*(within\ [0-9:]+|for\ [0-9]+\ s\ now|[Ff]enced|NotAvailable)    # wait in vain while most are away, and are replaced meanwhile
        | Could\ not\ start\ tables;\ retrying:.*LeaderNotAvailable$    # as is the watcher that creates the connectors of tables
        | connector\ definitions;\ retrying:.*the\ handshake\ timed\ out    # their own node, which was frozen with them
        | :\ stopped\ after\ a\ failure,    # which the line before it names
        | \ (confluent-kafka|kafka-python|kafka-java)-[0-9]+-[0-9]+:\ its\ log\ is\ missing    # killed while the topic of a round was made, between its state and its folder
        | :\ cut\ [0-9]+\ bytes\ after\ offset
        | Scheduled\ sending\ of\ heartbeat\ was\ delayed
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Explained();

    [GeneratedRegex("^[0-9-]+T[0-9:.]+Z ")]
    private static partial Regex Time();

    [GeneratedRegex("[0-9]+|node-[0-9]+|[a-z-]+-[0-9]+")]
    private static partial Regex Digits();
}
