using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.MultiNode.Links;

/// <summary>Finds the local process that opened a connection, because TLS hides the initiator in the first bytes. Linux only.</summary>
/// <remarks>Format: proc_net(5).</remarks>
internal static class SocketOwner
{
    private const int LocalColumn = 1, RemoteColumn = 2, InodeColumn = 9;

    /// <summary>The tables are read in chunks, so a line can be missed when another is removed concurrently.</summary>
    private const int AttemptsMax = 5;

    private static readonly string[] Tables = ["/proc/net/tcp6", "/proc/net/tcp"];

    /// <param name="accepted">The listener's end of the connection.</param>
    /// <returns>Null if none of these processes holds the other end.</returns>
    public static int? Among(IEnumerable<int> processIds, Socket accepted)
    {
        var (local, remote) = (PortOf(accepted.RemoteEndPoint), PortOf(accepted.LocalEndPoint));
        var line = Enumerable.Range(0, AttemptsMax).SelectMany(_ => Tables).Where(File.Exists).SelectMany(File.ReadLines)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(
                columns => columns[LocalColumn].EndsWith(local, StringComparison.Ordinal)
                    && columns[RemoteColumn].EndsWith(remote, StringComparison.Ordinal));
        return line is null
            ? null
            : processIds.Where(id => Holds(id, $"socket:[{line[InodeColumn]}]")).Select(id => (int?)id).FirstOrDefault();
    }

    private static string PortOf(EndPoint? end) => string.Create(CultureInfo.InvariantCulture, $":{((IPEndPoint)end!).Port:X4}");

    private static bool Holds(int processId, string socket)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(string.Create(CultureInfo.InvariantCulture, $"/proc/{processId}/fd"))
                .Any(file => new FileInfo(file).LinkTarget == socket);
        }
        catch (IOException)
        {
            return false;    // it has ended
        }
    }
}
