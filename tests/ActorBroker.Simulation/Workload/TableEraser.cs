using System.Text;
using ActorBroker.Client;
using ActorBroker.Objects;
using ActorBroker.Simulation.World;
using ActorBroker.Tables;

namespace ActorBroker.Simulation.Workload;

/// <summary>Erases one key after another from a topic with a table. The moment a wait ends, no data file may have the key.</summary>
internal sealed class TableEraser(VirtualWorld world, KeyStore keys, MemoryObjectStore store, Action<string> report)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    public List<long> Erased { get; } = [];

    /// <param name="written">The keys of committed records so far, each of which has only one.</param>
    public async Task RunAsync(IReadOnlyList<long> written, Task until)
    {
        while (!until.IsCompleted)
        {
            await world.Pause(world.UpTo(TimeSpan.FromSeconds(15)));
            if (written.Count == 0) continue;
            Erased.Add(written[world.Random.Next(written.Count)]);
            var key = Encoding.ASCII.GetBytes($"{Erased[^1]}");
            if (await EraseAsync(key) is { } pending) report($"the erasure of key {Erased[^1]} does not end: {pending}");
            else if (await FindAsync(key) is { } file) report($"{file} has the erased key {Erased[^1]}");
        }
    }

    /// <returns>What is still pending at the time limit; null if the erasure has ended.</returns>
    private async Task<string?> EraseAsync(byte[] key)
    {
        var (erasure, pending) = ((KeyErasure?)null, "");
        for (var end = world.Now + WaitMax; world.Now < end; await world.Pause(TimeSpan.FromMilliseconds(300)))
        {
            try
            {
                erasure ??= await keys.EraseAsync(key);
                if ((pending = string.Join("; ", await erasure.GetPendingAsync())) is "") return null;
                world.AddTrace("eraser", pending);
            }
            catch (BrokerException outage)
            {
                pending = outage.Message;
            }
        }

        return pending;
    }

    private async Task<string?> FindAsync(byte[] key)
    {
        var folder = $"{StoredTables.Root}/{TableNames.Kind}-{keys.Topic}-";
        foreach (var (name, content) in store.Objects)
        {
            if (!name.StartsWith(folder, StringComparison.Ordinal) || !name.EndsWith(".parquet", StringComparison.Ordinal)) continue;
            await using var reader = await DataFileReader.OpenAsync(content, default);
            var rows = new RowBuffer(IcebergSchema.RecordColumns);
            foreach (var group in reader.Groups) await reader.ReadAsync(group.Number, rows, default);
            if (Enumerable.Range(0, rows.Count).Any(row => rows.Key.BytesAt(row).Span.SequenceEqual(key))) return name;
        }

        return null;
    }
}
