using System.Buffers.Text;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>The version of a connector's state. Each record has it in a header, and one without that header has version 0.</summary>
/// <remarks>An entry of its own would not do. A worker of 1.5.0 may take it for a position, and after a rollback it would leave the entry
/// in place while it writes version 0. That worker ignores headers, and reads the texts of version 1.</remarks>
internal static class StateVersion
{
    public const int Current = 1;
    public const string HeaderName = "state.version";

    public static readonly RecordHeader[] Headers = [new(HeaderName, [(byte)('0' + Current)])];

    /// <returns>The entries that <see cref="Connector.Migrate"/> must look at.</returns>
    /// <exception cref="ConnectorException">A later release has written an entry.</exception>
    public static StateView OldEntriesOf(IReadOnlyDictionary<string, ConsumeResult<string, string>> records)
    {
        var latest = records.Values.Select(Of).DefaultIfEmpty().Max();
        if (latest > Current)
        {
            throw new ConnectorException($"the connector's offsets have version {latest}, and this worker reads up to version {Current}: "
                + "upgrade the worker to the release that wrote them");
        }

        return new(records.Where(each => Of(each.Value) < Current).ToDictionary(each => each.Key, each => each.Value.Value));
    }

    private static int Of(ConsumeResult<string, string> record) =>
        Utf8Parser.TryParse(record.Headers.FirstOrDefault(header => header.Key == HeaderName).Value, out int version, out _) ? version : 0;
}
