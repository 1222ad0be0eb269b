using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Tables;

namespace ActorBroker.Simulation.Model;

/// <summary>Runs the connectors that write tables, as the node program does, and reads the rows of tables in the format bytes.</summary>
internal sealed class TableReader(ScriptContext run)
{
    private TableContext? _tables;
    private int _ids;

    private ConnectorCatalog Catalog => field ??= new(run.Cluster.Client);

    public async Task<TopicDescription> EnsureAsync(TopicModel topic)
    {
        if (_tables is null)
        {
            var machine = run.Cluster.ClientHost.Machine!;
            _tables = new TableContext(new MemoryObjectStore(machine.Clock)) { NewId = () => new(++_ids, 1, 1, new byte[8]) };
            var options = new ConnectOptions { Worker = "worker", Clock = machine.Clock, BackoffMax = TimeSpan.FromSeconds(2) };
            _ = ConnectWorker.Start(machine.System, TableConnector.AddTo(options, _tables));
        }

        var described = (await run.Cluster.Admin.DescribeTopicsAsync([topic.Name]))[0];
        await TableConnector.EnsureAsync(Catalog, [(described.Name, described.Id)], default);
        return described;
    }

    /// <summary>Waits until the table has caught up.</summary>
    public async Task<List<ReadRecord>> ReadAsync(TopicModel topic)
    {
        var described = await EnsureAsync(topic);
        var end = (await TableTail.OffsetsAsync(run.Cluster.Admin, described, OffsetSpec.ConfirmedLatest, default))[0];
        var connector = (await Catalog.ListAsync())[TableNames.ConnectorOf(described.Name, described.Id)];
        var position = await Catalog.ReadPositionsAsync(connector);
        while (!long.TryParse(position.GetValueOrDefault("offsets"), out var next) || next < end)
        {
            await run.PauseAsync(1);
            position = await Catalog.ReadPositionsAsync(connector);
        }

        List<ReadRecord> found = [];
        using var table = await TableWriter.OpenAsync(_tables!, position["metadata"], TimeProvider.System, default);
        await table.ScanAsync(table.Files.Where(file => file.ReferencedDataFile is null), (buffer, rows) =>
        {
            found.AddRange(rows.Select(row => RecordOf(buffer, row)));
            return Task.CompletedTask;
        }, default);
        return [.. found.OrderBy(record => record.Offset)];
    }

    private static ReadRecord RecordOf(RowBuffer buffer, int row)
    {
        var (first, count) = buffer.Headers.Has(row) ? buffer.Headers.RangeAt(row) : default;
        var fields = buffer.Headers.Children[0].Children;
        var headers = Enumerable.Range(first, count)
            .Select(at => new RecordHeader(Encoding.UTF8.GetString(fields[0].BytesAt(at).Span), BytesOf(fields[1], at)));
        var content = new RecordContent(BytesOf(buffer.Key, row), BytesOf(buffer.ValueColumns.FirstOrDefault(), row), [.. headers]);
        return new(buffer.Offset[row], buffer.Timestamp[row] / TimeSpan.MicrosecondsPerMillisecond, content);
    }

    private static byte[]? BytesOf(ColumnVector? column, int slot) => column?.Has(slot) == true ? column.BytesAt(slot).ToArray() : null;
}
