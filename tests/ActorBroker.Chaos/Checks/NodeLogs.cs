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
        var unexpected = folders.SelectMany(folder => Directory.EnumerateFiles(folder, "*.log")).SelectMany(UnexplainedLines)
            .GroupBy(line => Digits().Replace(Time().Replace(line, ""), "#"))
            .OrderByDescending(lines => lines.Count())
            .ToArray();
        foreach (var lines in unexpected.Take(ShownMax))
        {
            output.WriteLine($"{lines.Count()} times: {lines.First()}");
        }

        Assert.True(unexpected.Length == 0, $"{unexpected.Length} kinds of lines in the logs of the nodes need an explanation");
    }

    /// <summary>Two kinds of lines need a cause on their own node: a coordinator cannot load its partition during a repair, and a full
    /// disk empties the trash.</summary>
    private static IEnumerable<string> UnexplainedLines(string nodeLog)
    {
        string[] lines = [.. File.ReadLines(nodeLog).Where(line => !HarmlessLine().IsMatch(line))];
        var damaged = lines.Select(line => DamagedPartition().Match(line)).Where(match => match.Success)
            .Select(match => match.Value).ToHashSet();
        var hadFullDisk = lines.Any(FullDisk().IsMatch);
        return lines.Where(line => !ExpectedLine().IsMatch(line))
            .Where(line => !damaged.Contains(UnloadedPartition().Match(line).Value))
            .Where(line => !(hadFullDisk && EarlyPurge().IsMatch(line)));
    }

    [GeneratedRegex("disk-watch .* producers are refused")]
    private static partial Regex FullDisk();

    [GeneratedRegex("asks to purge .* from the trash early")]
    private static partial Regex EarlyPurge();

    [GeneratedRegex("(?<= )[^ ]+(?=: offsets .* are damaged, and are not served)")]
    private static partial Regex DamagedPartition();

    [GeneratedRegex("(?<= )[^ ]+(?=: the stored state cannot be read: Overloaded$)")]
    private static partial Regex UnloadedPartition();

    /// <summary>Routine node output, and the harness's notes about the processes.</summary>
    [GeneratedRegex(
        "^[0-9-]+T[0-9:.]+Z (DEBUG|INFO) |^(ready|stopped) node=|^--- |^downed: restarting$|^the node was isolated from its cluster; "
            + "restarting to rejoin$")]
    private static partial Regex HarmlessLine();

    /// <summary>Messages expected from an unreachable node, a full disk, a process killed during a write, or an overloaded
    /// machine.</summary>
    [GeneratedRegex(
        """
        (cannot\ be\ reached|was\ unreachable\ for\ too\ long|No\ contact\ with\ the\ metadata\ leader
        | was\ isolated\ for\ too\ long|excluded\ this\ node|has\ (answered|responded)\ yet
        | was\ isolated\ from\ the\ cluster\ at|node\ [0-9]+\ is\ offline)
        | No\ leader\ yet\ for\ .*\ (need\ a\ replica\ on\ a\ node\ that\ is\ not\ there|start\ the\ missing\ nodes)
        | Dropping\ unreachable\ replicas
        | Clock\ problem:\ the\ clock\ of\ node\ [34]\ is    # the nodes whose clocks are stepped
        | cannot\ reach\ the\ (Akka|Kafka)\ port\ of\ node    # the links of a cut-off node do not all recover at once
        | are\ damaged,\ and\ are\ not\ served\ until\ they\ are\ repaired
        | failed,\ will\ retry:\ .*damaged\ at\ byte    # compaction and uploads wait for the repair
        | [0-9]+\ damaged\ ranges?\ found,\ [0-9]+\ repaired$    # the fault itself checks that none remains
        | Transferring\ leaderships,\ because\ the\ disk\ of\ node
        | No\ space\ left\ on\ device | disk-watch | the\ disk\ is\ full\ or\ has\ failed
        # an outage has outlasted the topology's transaction timeout of 10 s
        | refused:\ .*tall(y|ies)-.*\ (InvalidProducerEpoch|ProducerFenced)(\ \(and\ .*)?$
        # a connector's transaction has timed out, or its coordinator's clock was wrong
        | refused:\ (lines|(transactional\ id\ )?__connect)[^\ ]*\ (InvalidProducerEpoch|ProducerFenced) | This\ producer\ is\ fenced
        # the previous batch was not accepted; the client resends both, and the test compares the records
        | refused:\ kafka-java-[0-9-]+\ OutOfOrderSequenceNumber
        | its\ TLS\ handshake\ took\ longer    # a node was cut off or frozen during the handshake
        # connectors are clients too, and lose their connections
        | Consumer's\ session\ with\ node\ .*\ ended:\ (the\ connection\ ended|a\ fetch\ got\ no\ response|[0-9.:]+\ )
        # their requests time out while most nodes are down, and they may be fenced meanwhile
        | WARN\ +(client|actorbroker-client|connect)\ .*(within\ [0-9:]+|for\ [0-9]+\ s\ now|[Ff]enced|NotAvailable)
        | Could\ not\ start\ tables;\ retrying:.*LeaderNotAvailable$    # the actor that creates the connectors of tables is a client too
        | connector\ definitions;\ retrying:.*the\ handshake\ timed\ out    # a worker was frozen together with its node
        | :\ stopped\ after\ a\ failure,    # the previous line names the failure
        # a node was killed after it stored a new replica's state, and before it created the directory
        | \ (confluent-kafka|kafka-python|kafka-java)-[0-9]+-[0-9]+:\ its\ log\ is\ missing
        | :\ cut\ [0-9]+\ bytes\ from\ offset
        | Scheduled\ sending\ of\ heartbeat\ was\ delayed
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ExpectedLine();

    [GeneratedRegex("^[0-9-]+T[0-9:.]+Z ")]
    private static partial Regex Time();

    [GeneratedRegex("[0-9]+|node-[0-9]+|[a-z-]+-[0-9]+")]
    private static partial Regex Digits();
}
