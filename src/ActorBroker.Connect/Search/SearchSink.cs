using ActorBroker.Client;
using ActorBroker.Connect.Http;

namespace ActorBroker.Connect.Search;

/// <summary>Keeps indexes of Elasticsearch or OpenSearch equal to topics. Offsets are the documents' versions: the server refuses what comes late.</summary>
internal sealed class SearchSink : SinkConnector
{
    /// <summary>Documents that are read at once. Fields are left out as unchanged because they are large.</summary>
    private const int PartialMax = 16;
    private readonly BrokerAdmin _admin;
    private readonly HttpPeer _peer;
    private readonly SearchServer _server;
    private readonly Dictionary<string, Guid> _topicIds = [];

    public SearchSink(ConnectorContext context)
    {
        (_admin, _peer) = (context.Client.Admin, new HttpPeer(context, "to"));
        _server = new SearchServer(_peer);
    }

    public override Task OpenAsync(CancellationToken ct) => _server.GreetAsync(ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        List<DocumentChange> whole = [], partial = [];
        HashSet<(string, string)> touched = [];
        foreach (var row in batch.Rows())
        {
            var change = await ChangeOfAsync(row, batch.TargetOf(row.Record).ToLowerInvariant(), ct);
            if (row.Action == RowAction.Truncate)
            {
                await FlushAsync();
                await _server.TruncateAsync(change, ct);
                continue;
            }

            // What unchanged fields are taken from has to be there first.
            if (row.Unchanged.Count > 0 && (partial.Count == PartialMax || touched.Contains((change.Index, change.Id)))) await FlushAsync();
            (row.Unchanged.Count > 0 ? partial : whole).Add(change);
            touched.Add((change.Index, change.Id));
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            var stored = await _server.GetAsync(partial, isOriginEnough: false, ct);
            await SendAsync([.. partial.Zip(stored, (change, old) => (change, change.LinesOf(old))), .. whole.Select(change => (change, change.LinesOf(null)))], batch, ct);
            (whole, partial, touched) = ([], [], []);
        }
    }

    protected override ValueTask CloseAsync()
    {
        _peer.Dispose();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<DocumentChange> ChangeOfAsync(RowChange row, string index, CancellationToken ct)
    {
        if (!_topicIds.TryGetValue(row.Record.Topic, out var id))
        {
            await _server.PrepareAsync(index, ct);
            _topicIds[row.Record.Topic] = id = (await _admin.DescribeTopicsAsync([row.Record.Topic], ct: ct))[0].Id;
        }

        return new(row, index, $"{row.Record.TopicPartition}/{id:N}");
    }

    private async Task SendAsync(List<(DocumentChange Change, byte[] Lines)> open, SinkBatch batch, CancellationToken ct)
    {
        List<DocumentChange> late = [];
        for (var attempt = 0; open.Count > 0; attempt++)
        {
            if (attempt > 0) await _peer.PauseAsync(attempt - 1, ct);
            var outcomes = open.Zip(await _server.BulkAsync([.. open.Select(each => each.Lines)], ct));
            open = [];
            foreach (var (sent, item) in outcomes.Where(outcome => outcome.Second.Error is not null))
            {
                var refusal = $"the index {sent.Change.Index} at {_peer} answers {item.Status} {item.Error}: {item.Reason}";
                if (item.Error == "version_conflict_engine_exception") late.Add(sent.Change);
                else if (item is { Status: 400 or 413, Error: not ("index_closed_exception" or "invalid_index_name_exception") }) batch.Reject(sent.Change.Row.Record, refusal);
                else if (HttpAnswer.MayPass(item.Status) && attempt < _peer.Retries) open.Add(sent);
                else throw new ConnectorException(refusal);
            }
        }

        await RejectIncomparableAsync(late, batch, ct);
    }

    /// <summary>To have lost against a version that is no offset of the same partition does not mean to be older.</summary>
    private async Task RejectIncomparableAsync(List<DocumentChange> late, SinkBatch batch, CancellationToken ct)
    {
        foreach (var (change, stored) in late.Zip(await _server.GetAsync(late, isOriginEnough: true, ct)))
        {
            var origin = (string?)stored?[DocumentChange.OwnField]?["origin"];
            if (stored is null || origin == change.Origin) continue;
            batch.Reject(change.Row.Record, $"the document {change.Id} of {change.Index} has a higher version from {origin ?? "another writer"}, and this is {change.Origin}: "
                + "keep each key in one partition, and fill a new index (route)");
        }
    }
}
