using System.Text.RegularExpressions;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.MultiNode.Year;

/// <summary>Follows the nodes' logs, and finds the lines that would make an operator look: warnings, errors, and output that is not in the
/// log format.</summary>
internal sealed partial class NodeWarnings(Cluster cluster)
{
    private readonly Dictionary<ClusterNode, int> _linesRead = [];

    /// <summary>Ignores what a node has logged so far.</summary>
    public void Skip(ClusterNode node) => _ = NewLines(node);

    /// <summary>One example of each kind of line since the last call, with its count.</summary>
    public IReadOnlyList<string> Take() =>
    [
        .. from node in cluster.Nodes
           from line in NewLines(node)
           where !RoutineLine().IsMatch(line) && !BusyMachineLine().IsMatch(line)
           group $"{node.Role}: {line}" by Numbers().Replace(line, "#") into kind
           select $"{kind.Count()} times, {kind.First()}",
    ];

    private string[] NewLines(ClusterNode node)
    {
        var (file, read) = (node.Process.LogFile, _linesRead.GetValueOrDefault(node));

        // The last element is empty, or a line that is still being written.
        var lines = File.Exists(file) ? File.ReadAllText(file).Split('\n')[read..^1] : [];
        _linesRead[node] = read + lines.Length;
        return lines;
    }

    /// <summary>Routine node output, and the harness's notes about the processes.</summary>
    [GeneratedRegex("^[0-9-]+T[0-9:.]+Z (DEBUG|INFO) |^(ready|stopped) node=|^--- ")]
    private static partial Regex RoutineLine();

    /// <summary>Akka's warning of a starved process is true where four nodes share two cores.</summary>
    [GeneratedRegex("Scheduled sending of heartbeat was delayed")]
    private static partial Regex BusyMachineLine();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Numbers();
}
