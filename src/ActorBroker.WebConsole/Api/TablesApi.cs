using System.ComponentModel;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages.Connectors;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record TableVersionView(
    [property: Description("The URL of the metadata file.")] string Metadata,
    [property: Description("Milliseconds since 1970.")] long? Committed,
    string? Mode,
    string? Partitioning,
    long? Rows,
    long? Files,
    long? Bytes);

internal sealed record TableView(
    [property: Description("table.enable is set.")] bool IsEnabled,
    [property: Description("Absent if no worker has reported recently.")] ConnectorStatus? Status = null,
    [property: Description("Absent before the first commit.")] TableVersionView? Version = null,
    [property: Description("The topic with rejected records, if it exists and the caller may read it.")] string? DeadLetters = null);

/// <summary>Describes a topic's Iceberg table from the status and offsets of the connector that writes it.</summary>
internal static class TablesApi
{
    public static async Task<TableView> DescribeAsync(ApiCall call)
    {
        var topic = call.Topic();
        var (name, isEnabled) = (TableNames.ConnectorOf(topic.Name, topic.Id), TopicsApi.SettingsOf(call, topic).Table.IsEnabled);
        foreach (var catalog in ConnectorsApi.WorkerGroups(call).Select(workers => new ConnectorCatalog(call.Client, workers)))
        {
            if ((await catalog.ListAsync(ct: call.Ct)).GetValueOrDefault(name) is not { Kind: TableNames.Kind } writer) continue;
            var deadLetters = name + InternalNames.DeadLettersSuffix;
            return new(
                isEnabled,
                ConnectorsApi.StatusOf(call, writer, await catalog.ReadStatusesAsync(call.Ct)),
                VersionOf(await catalog.ReadStateAsync(writer, ct: call.Ct)),
                call.Caller.MayRead(deadLetters) ? call.Image.Topic(deadLetters)?.Name : null);
        }

        return new(isEnabled);
    }

    private static TableVersionView? VersionOf(StateView state) => state[TableWriterState.Metadata] is not { } metadata ? null : new(
        metadata, state[TableWriterState.CommittedAtMs], state[TableWriterState.Mode], state[TableWriterState.Partitioning],
        state[TableWriterState.Rows], state[TableWriterState.Files], state[TableWriterState.Bytes]);
}
