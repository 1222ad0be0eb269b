using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class CheckedJsonTests
{
    [Fact]
    public void File_round_trips_and_any_changed_byte_is_detected()
    {
        using var folder = new TemporaryFolder();
        var path = folder["backup.json"];
        Assert.Null(CheckedJson.Read(path, BackupJson.Default.BackupCatalog));
        CheckedJson.Write(path, new BackupCatalog { Cluster = "one" }, BackupJson.Default.BackupCatalog);
        CheckedJson.Write(path, new BackupCatalog { Cluster = "zwei, naïve" }, BackupJson.Default.BackupCatalog);

        Assert.Equal("zwei, naïve", CheckedJson.Read(path, BackupJson.Default.BackupCatalog)?.Cluster);
        Assert.Equal([path], Directory.GetFiles(folder.Name));

        var good = File.ReadAllBytes(path);
        for (var at = 0; at < good.Length - "\"\n}\n".Length; at++)
        {
            var bad = good.ToArray();
            bad[at] ^= 1;
            File.WriteAllBytes(path, bad);
            Assert.Contains(
                "is damaged", Assert.Throws<BackupException>(() => CheckedJson.Read(path, BackupJson.Default.BackupCatalog)).Message,
                StringComparison.Ordinal);
        }
    }
}
