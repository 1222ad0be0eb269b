using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Versions;

namespace ActorBroker.Controller.Replication;

/// <summary>Follows the committed metadata in memory, for a node that cannot store it. It neither votes nor acknowledges records.</summary>
/// <remarks>Owner: <see cref="StoppedControllerActor"/>.</remarks>
internal sealed class MetadataObserver
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    private readonly PublishedImage _published;
    private readonly Action<IPeerMessage> _send;
    private readonly Func<TimeSpan> _now;
    private readonly Action<ClusterImage, IReadOnlyList<IMetadataEvent>?> _applied;
    private readonly SnapshotFetcher _snapshots;
    private TimeSpan _nextRequest;

    /// <param name="send">To the metadata leader.</param>
    /// <param name="applied">Gets the previous image and the events since; null after a snapshot.</param>
    public MetadataObserver(
        PublishedImage published, Action<IPeerMessage> send, Func<TimeSpan> now,
        Action<ClusterImage, IReadOnlyList<IMetadataEvent>?> applied)
    {
        (_published, _send, _now, _applied) = (published, send, now, applied);
        _snapshots = new SnapshotFetcher((_, request) => send(request), now, (_, snapshot) => Install(snapshot));
    }

    private ClusterImage Image => _published.Current;

    public void Poll()
    {
        _snapshots.OnTick();
        if (!_snapshots.IsFetching && _now() >= _nextRequest)
        {
            _nextRequest = _now() + RequestTimeout;
            _send(new FetchMetadata(Image.ClusterId, Image.Version));
        }
    }

    public void OnFetched(MetadataFetched response)
    {
        if (response.From != Image.Version || _snapshots.IsFetching)
        {
            return;
        }

        if (response.EpochBefore is { } expected && _published.Mark is { } mark && expected != mark.Epoch)
        {
            return;    // the cluster has gone back in time, which the next controller reports
        }

        _nextRequest = _now();
        if (response.LogStart > Image.Version)
        {
            _snapshots.Begin(Image.ClusterId, leader: default, response.LogStart);
            return;
        }

        var state = MetadataState.Empty with { Image = Image };    // only a leader needs the rest of the state
        List<IMetadataEvent> all = [];
        var epoch = 0;
        var batches = new BatchSequence(response.Batches, MetadataRecords.BytesMax);
        while (batches.MoveNext())
        {
            var events = MetadataRecords.Read(batches.Current);
            state = state.Apply(events, batches.Current.NextOffset.Value);
            all.AddRange(events);
            epoch = batches.Current.Epoch.Value;
        }

        Publish(state.Image, epoch, all);
    }

    public void OnSnapshotPart(SnapshotPart part) => _snapshots.OnPart(part);

    private void Install(MetadataSnapshot? snapshot)
    {
        if (snapshot is not null)
        {
            var history = new AppliedHistory(MetadataState.From(snapshot.State, snapshot.EndOffset), snapshot.Epochs);
            Publish(history.State.Image, history.End.Epoch, null);
        }
    }

    /// <param name="epoch">The epoch of the image's last record.</param>
    private void Publish(ClusterImage image, int epoch, IReadOnlyList<IMetadataEvent>? events)
    {
        var before = Image;
        if (image.Version > before.Version)
        {
            // New features wait until the controller runs again, and has raised the format of the data directory.
            var versionMax = BrokerRelease.Current.RequiredBy(before.ClusterVersion).Version;
            _published.Mark = new HistoryMark(image.ClusterId, image.Version, epoch, _published.Mark?.ProducerIdsEnd ?? 0);
            _published.Publish(image with { ClusterVersion = Math.Min(image.ClusterVersion, versionMax) });
            _applied(before, events);
        }
    }
}
