using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Scrubbing;

/// <summary>Checks the objects that a partition's manifest lists.</summary>
internal static class ObjectAudit
{
    /// <summary>The offsets of the objects that are missing or have another size. A segment is lost too if the manifest page that lists it
    /// is lost. This takes one request per 1,000 objects, and reads no records.</summary>
    /// <returns>For a lost manifest, one extent with all offsets and no bytes.</returns>
    /// <exception cref="ObjectStoreException">The store does not respond, or is not the cluster's.</exception>
    public static async Task<IReadOnlyList<RemoteExtent>> FindLostAsync(
        RemoteObjects objects, PrefixOwnership? ownership, RemoteRoot root, CancellationToken cancel)
    {
        var sizes = await objects.Store.ListAsync(objects.Folder, cancel)
            .ToDictionaryAsync(each => each.Name, each => each.Length, StringComparer.Ordinal, cancel);
        List<RemoteExtent> lost = [];
        var all = new RemoteExtent(root.Manifest.Id, root.Manifest.Length, root.Start, root.Summary.End, 0, -1, 0);
        var manifest = await LoadAsync(objects.ManifestName(all.Id), all, () => objects.ManifestAsync(root.Manifest, cancel));
        foreach (var page in manifest?.Pages.Where(IsLive) ?? [])
        {
            AddLost(await LoadAsync(objects.PageName(page.Id), page, () => objects.PageAsync(page, cancel)));
        }

        AddLost(manifest?.Segments);
        if (lost.Count > 0 && ownership is not null)
        {
            await ownership.RequireClaimedAsync(cancel);
        }

        return lost;

        bool IsLive(RemoteExtent extent) => extent.End > root.Start;

        bool Exists(string name, RemoteExtent extent) => sizes.GetValueOrDefault(name, -1) == extent.Length;

        void AddLost(RemoteExtent[]? segments) =>
            lost.AddRange(segments?.Where(each => IsLive(each) && !Exists(objects.SegmentName(each.Id), each)) ?? []);

        async Task<T?> LoadAsync<T>(string name, RemoteExtent extent, Func<Task<T>> load)
            where T : class
        {
            try
            {
                if (Exists(name, extent))
                {
                    return await load();
                }
            }
            catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause))
            {
                // It is damaged, or was deleted after the listing.
            }

            lost.AddRange(IsLive(extent) ? [extent] : []);
            return null;
        }
    }

    /// <summary>Downloads the segment that holds an offset, and decodes its records from there on.</summary>
    /// <exception cref="ObjectStoreException">The store does not respond, or the segment cannot be looked up.</exception>
    public static async Task<(RemoteExtent Segment, ObjectContent Content)> DecodeAsync(
        RemoteObjects objects, RemoteRoot root, long from, CancellationToken cancel)
    {
        var manifest = await objects.ManifestAsync(root.Manifest, cancel);
        var segment = await objects.SegmentsAsync(manifest, each => each.End > from, cancel).FirstAsync(cancel);
        try
        {
            using var batches = await objects.DownloadAsync(segment, cancel);
            var isIntact = UndecodableObjects.In(batches.Bytes.Span).All(range => range.End.Value <= from);
            return (segment, isIntact ? ObjectContent.Intact : ObjectContent.Undecodable);
        }
        catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause))
        {
            return (segment, ObjectContent.Lost);
        }
    }
}

internal enum ObjectContent
{
    Intact,
    Undecodable,

    /// <summary>The object is missing, or its checksum is wrong.</summary>
    Lost,
}
