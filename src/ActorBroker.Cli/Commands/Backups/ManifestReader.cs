using ActorBroker.Backup;
using ActorBroker.Tables;

namespace ActorBroker.Cli.Commands.Backups;

/// <summary>Reads manifests with the code that writes them. That needs no Parquet library, which the tool ships without.</summary>
internal sealed class ManifestReader : IManifestReader
{
    public IEnumerable<(string Url, long Bytes)> ManifestsIn(byte[] list) =>
        ManifestFormat.ReadList(list).Select(manifest => (manifest.Path, manifest.Bytes));

    public IEnumerable<(string Url, long Bytes, long? OldestMs)> FilesIn(byte[] manifest) =>
        ManifestFormat.ReadLiveEntries(manifest).Select(entry => (entry.File.Path, entry.File.Bytes, OldestMsOf(entry.File)));

    private static long? OldestMsOf(TableFile file) =>
        file.Statistics.FirstOrDefault(column => column.Id == IcebergSchema.TimestampId)?.Lower is { } microseconds
            ? BitConverter.ToInt64(microseconds) / 1000
            : null;
}
