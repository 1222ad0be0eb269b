using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Compares the topics and Iceberg tables of a MongoDB source with its collections.</summary>
internal sealed class MongoVerifier(
    ChangeCapture capture, MongoSettings settings, MongoConnection mongo, VerifyContext context, CommonSettings common)
    : SourceVerifier(capture, context, common.Transforms)
{
    private const int ChunkRows = 5000;
    private readonly ChangeRecords _records = capture.Records;
    private CollectionLayout? _layout;

    protected override async Task<SourceTable[]> TablesAsync(CancellationToken ct)
    {
        var offsets = await CatchUpAsync(_ => true, ct);
        var names = offsets.KeysOf(SnapshotPosition.All.Within($"{settings.Database}.")).Where(settings.Selects)
            .Except(offsets.KeysOf(TableAdmission.Problems.Within($"{settings.Database}.")));
        return _records.Tables = [.. names.Order(StringComparer.Ordinal).Select(name => LayoutOf(name, offsets).Table)];
    }

    protected override async Task<(SourceTable Table, Func<StateView, Task<bool>> IsUnchanged)> AwaitStableAsync(
        SourceTable table, CancellationToken ct)
    {
        var partitions = await _records.PartitionsAsync(table, ct);
        var offsets = await CatchUpAsync(
            each => IsComplete(table, each) && each[CapturedCollections.PartitionCounts[table]] >= partitions, ct);
        _layout = LayoutOf(table.Name, offsets);
        return (_layout.Table, later => Task.FromResult(later.AgreesWith(offsets, CollectionLayout.All[table])));
    }

    /// <summary>A change stream has only changes that a majority has committed, and those are visible.</summary>
    protected override Task AwaitCommitsAsync(SourceTable table, CancellationToken ct) => Task.CompletedTask;

    protected override async Task<bool> TryReadDatabaseAsync(SourceTable table, VerifiedRows rows, CancellationToken ct)
    {
        await rows.ReadDatabaseAsync(RowsAsync(table, ct), ct);
        return ReferenceEquals(_layout!.Table, table);
    }

    protected override async Task<StoredState> CatchUpAsync(
        Func<StoredState, bool> isReady, CancellationToken ct)
    {
        var time = StreamPosition.LastWriteOf(await mongo.HelloAsync(ct), isMajority: false);
        return await Context.AwaitOffsetsAsync(
            Context.Connector, "catch up", offsets => offsets[StreamPosition.Entry]?.Through >= time && isReady(offsets), ct);
    }

    private CollectionLayout LayoutOf(string name, StoredState offsets)
    {
        var table = new SourceTable(1, settings.Database, name);
        return new(settings, table with { Id = PositionOf(table, offsets).Id }, _records.TopicOf(table), offsets);
    }

    /// <summary>Ends early at a document that needs other columns than the connector has.</summary>
    private async IAsyncEnumerable<DatabaseRow> RowsAsync(SourceTable table, [EnumeratorCancellation] CancellationToken ct)
    {
        var (reader, time) = (new CollectionReader(mongo), StreamPosition.LastWriteOf(await mongo.HelloAsync(ct), isMajority: true));
        for (RawField? after = null; (await reader.ChunkAsync(table.Name, after, ChunkRows, time, ct)).Documents is [.., var last] chunk;)
        {
            foreach (var document in chunk)
            {
                if (_layout!.Fit(document)) yield break;
                var row = _layout.RowOf(document)!;
                yield return new(row, DriverValues.OriginalsOf(table, document, row, settings.KeepsWholeDocuments));
            }

            after = last.Id;
        }
    }
}
