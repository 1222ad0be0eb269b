using System.Text;
using ActorBroker.Connect;
using ActorBroker.Objects;
using ActorBroker.Registry.Codecs;
using ActorBroker.Tables;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>A table's metadata after 100 and 10,000 commits, each with the ten records of one minute. No cluster takes part.</summary>
internal static class TableCommitsBenchmark
{
    private const string Plan = """
        import sys, timeit
        from pyiceberg.table import StaticTable
        plan = lambda: list(StaticTable.from_metadata(sys.argv[1]).scan().plan_files())
        print(f'  PyIceberg loads the table and plans a scan in {1000 * min(timeit.repeat(plan, number=1, repeat=30)):.1f} ms')
        """;

    /// <param name="python">An interpreter that has PyIceberg.</param>
    public static async Task<int> RunAsync(string python)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-table-");
        using var disk = new FolderObjectStore(folder.FullName);
        using var store = new MemoryObjectStore { Location = disk.Location };
        using var table = TableWriter.Create(new(store), new("orders", Guid.Empty, new()), TimeProvider.System);
        for (var commit = 1; commit <= 10_000; commit++)
        {
            await CommitAsync(table, commit);
            if (commit % 100 == 0) await TableCleaner.CleanAsync(table.Folder, table.Version!, TimeSpan.Zero, TimeProvider.System, default);
            if (commit is not (100 or 10_000)) continue;
            var manifests = ManifestFormat.ReadList(await table.Folder.ReadAsync(table.Metadata.ManifestLists[^1], default));
            Console.WriteLine($"{commit:N0} commits: {table.Version!.Metadata.Length:N0} bytes of JSON, {manifests.Count} manifests of "
                + $"{manifests.Sum(each => each.Bytes):N0} bytes, {table.Files.Count()} data files, {store.Objects.Count} objects");
            foreach (var (name, bytes) in store.Objects) await disk.PutAsync(name, bytes, default);
            using var reader = TestProcess.Start(python, ["-c", Plan, table.Version.MetadataUrl]);
            await reader.WaitForExitAsync();
        }

        folder.Delete(recursive: true);
        return 0;
    }

    private static async Task CommitAsync(TableWriter table, int minute)
    {
        var (batch, codecs, retention) = (table.NewBatch(), new RecordCodecs((RegistryClient)null!), TimeSpan.FromDays(1));
        foreach (var offset in Enumerable.Range(minute * 10, 10))
        {
            var value = Encoding.UTF8.GetBytes($$"""{"id":{{offset}},"item":"item-{{offset % 97}}"}""");
            await batch.AddAsync(new(new("orders", 0), new(offset), minute * 60_000L, [], value, [], default), codecs, default);
        }

        await table.WriteAsync(batch, default);
        await table.PrepareAsync(retention, default);
        if (!table.NeedsMerge) return;
        await table.MergeAsync(default);
        await table.PrepareAsync(retention, default);
    }
}
