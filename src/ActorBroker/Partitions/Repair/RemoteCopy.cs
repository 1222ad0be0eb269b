using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Repair;

/// <summary>Reads batches from the object store for the repair of a local log.</summary>
internal static class RemoteCopy
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(20);

    /// <summary>Never throws.</summary>
    public static async Task<RemoteCopyRead> ReadAsync(
        RemoteObjects objects, UndecodableObjects undecodable, RemoteRoot root, long from, long correlationId, TimeProvider clock)
    {
        using var timeout = new CancellationTokenSource(WaitMax, clock);
        try
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var manifest = await objects.ManifestAsync(root.Manifest, timeout.Token);
            var reader = new RemoteReader(objects, manifest, root.Start, root.Summary.End, timeout.Token);
            using var batches = (await reader.ReadAsync(from, ByteSizes.MiB, minOneBatch: true)).Read.Batches;
            if (batches is not null && UndecodableObjects.In(batches.Bytes.Span) is [var first, ..] && first.From.Value <= from)
            {
                undecodable.Add([first]);
                return new RemoteCopyRead(correlationId, [], first.End.Value, "has it damaged too");
            }

            return new RemoteCopyRead(correlationId, batches?.Bytes.ToArray() ?? [], long.MaxValue, "has no copy");
        }
        catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause))
        {
            return new RemoteCopyRead(correlationId, [], cause.EndOffset ?? long.MaxValue, $"has lost its copy ({cause.Message})");
        }
        catch (Exception cause)
        {
            return new RemoteCopyRead(correlationId, [], Resumes: null, $"does not answer ({cause.Message})");
        }
    }
}
