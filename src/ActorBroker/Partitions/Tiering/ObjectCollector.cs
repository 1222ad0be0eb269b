using ActorBroker.Storage.Disposal;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Deletes the objects that the committed manifest no longer lists: by name, or in a sweep, which lists the partition's folder to
/// find them.</summary>
/// <remarks>Only objects that are older than that manifest are deleted. Uploads and later leaders add only newer
/// objects, so this is safe beside an upload, and even on a deposed leader. Owner: <see cref="TieringLeader"/>.</remarks>
internal sealed class ObjectCollector(IPartitionView actor, RemoteObjects objects, bool needsSweep, CancellationToken cancel)
{
    private const int NamesMax = 1000;

    private readonly BackgroundTask<RemoteRoot> _task = new("deleting from", actor);
    private readonly List<string> _names = [];
    private bool _needsSweep = needsSweep;

    public bool IsIdle => !_task.IsRunning && !_needsSweep && _names.Count == 0;

    public string? Error => _task.Error;

    public void Add(IEnumerable<string> names, bool withSweep)
    {
        _names.AddRange(names);
        _needsSweep |= withSweep || _names.Count > NamesMax;
        if (_needsSweep)
        {
            _names.Clear();
        }
    }

    /// <param name="maySweep">False during a compaction step, whose unlisted objects can be older than the manifest.</param>
    public void Advance(RemoteRoot committed, bool maySweep)
    {
        _needsSweep |= _task.TryFinish(out var done) && done is null;
        if (IsIdle || !_task.MayStart || (_needsSweep && !maySweep)
            || actor.PartitionContext.Storage.Disposal.KeepsObjectsOf(actor.PartitionContext.TopicId))
        {
            return;
        }

        var names = _needsSweep ? null : _names.ToArray();
        _needsSweep = false;
        _names.Clear();
        _task.Start(TierResources.RunAsync(actor.PartitionContext.Tiering.Deletions, CollectAsync, cancel));

        async Task<RemoteRoot> CollectAsync()
        {
            await (names is null ? SweepAsync(committed) : DeleteAsync(names));
            return committed;
        }
    }

    private async Task SweepAsync(RemoteRoot root)
    {
        var manifest = await objects.ManifestAsync(root.Manifest, cancel);
        var live = await objects.SegmentsAsync(manifest, _ => true, cancel).Select(each => each.Id).ToHashSetAsync(null, cancel);
        live.UnionWith(manifest.Pages.Select(page => page.Id));
        live.Add(root.Summary.Progress.Pass?.KeyMap ?? default);
        var limit = root.IsDisabled ? new ObjectId(root.Epoch, long.MaxValue, 0) : root.Manifest.Id;
        List<string> dead = [];
        await foreach (var found in objects.Store.ListAsync(objects.Folder, cancel))
        {
            if (ObjectId.Parse(found.Name) is { } id && id.Epoch >= root.FirstEpoch && id.IsBefore(limit) && !live.Contains(id))
            {
                dead.Add(found.Name);
            }

            if (dead.Count == NamesMax)
            {
                await DeleteAsync(dead);
                dead = [];
            }
        }

        await DeleteAsync(dead);
    }

    private Task DeleteAsync(IReadOnlyList<string> names)
    {
        cancel.ThrowIfCancellationRequested();
        return names.Count == 0 ? Task.CompletedTask : actor.PartitionContext.Storage.Disposal.DeleteObjectsAsync(
            objects.Store, names, Removal.LeftManifest, cancel);
    }
}
