using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Scan;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Holds what a scan stores. Another hash would publish every row again after an upgrade, and another key would lose
/// deletes.</summary>
public sealed class StoredHashTests
{
    [Fact]
    public void A_record_of_the_hash_topic_keeps_its_bytes()
    {
        ScanColumn[] columns = [ScanColumn.Text with { Name = "region" }, ScanColumn.Text with { Name = "id" }, ScanColumn.Text];
        var source = new SourceTable(1, "", "t")
        {
            Columns = [.. columns.Select((column, place) => new SourceColumn(column.Name, 1, -1, IsKey: place < 2, place + 1, 0))],
        };
        var settings = new ScanSettings(new(ConnectHarness.Settings("tables=t"), new()));
        var hasher = new RowHasher(new(new("t", ["t"], IsNamed: true), source, columns, null, null), settings, "shop.t");
        string?[] row = ["ü", "", null];

        var record = new HashTopic(null!, "state").RecordOf("t"u8.ToArray(), hasher.KeyOf(row), hasher.HashOf(row, salt: 1), generation: 7);

        Assert.Equal("74FFC3BCFF", Convert.ToHexString(record.Key!));
        Assert.Equal("EC8D85B9EDF5AC5600000007", Convert.ToHexString(record.Value!));
        Assert.Equal(row, hasher.RowOf(hasher.KeyOf(row), columns.Length));
        Assert.NotEqual(hasher.HashOf(row, 1), hasher.HashOf(["ü", "", ""], 1));
    }

    [Fact]
    public void The_offsets_keep_their_fields()
    {
        const string Position = """{"rows":1,"repaired":2,"truncates":3,"snapshots":4,"held":5,"heldOf":6,"partitions":7,"request":8}""";
        const string Layout = """{"parts":["s","t"],"columns":{"Id":{"number":1,"kind":"Int64"}},"lastNumber":2}""";

        Assert.Equal(Position, Rewritten(ScanPosition.All["t"], Position));
        Assert.Equal(Layout, Rewritten(ScanLayout.All["t"], Layout));
        Assert.Equal("""{"timeMs":1,"lagSeconds":2}""", ScanHeartbeat.Entry.Format.Write(new(1, 2)));

        static string? Rewritten<T>(StateEntry<T> entry, string text) => entry.Format.Write(entry.Format.Read(text));
    }
}
