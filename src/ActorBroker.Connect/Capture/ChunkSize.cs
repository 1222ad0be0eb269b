namespace ActorBroker.Connect.Capture;

/// <summary>Chooses the rows of a snapshot's next query. The query locks the table's definition, an <c>ALTER TABLE</c> waits for that
/// lock, and the application waits behind it. So a query must be short, however wide the rows are and however busy the server is.</summary>
/// <param name="rowsMax">The setting <c>chunk-rows</c>.</param>
internal sealed class ChunkSize(int rowsMax)
{
    /// <summary>A chunk is held in memory, and ends early at this size.</summary>
    public const long BytesMax = 8 * ByteSizes.MiB;
    private const int RowsFirst = 100, RowsMax = 20_000, GrowthMax = 8;
    private static readonly TimeSpan TimeWanted = TimeSpan.FromMilliseconds(40);

    public int Rows { get; private set; } = Math.Min(RowsFirst, rowsMax);

    /// <summary>Adapts the size to a query that was not the table's last.</summary>
    public void Record(int rows, long bytes, TimeSpan time)
    {
        var growth = Math.Min(GrowthMax, Math.Min((double)BytesMax / Math.Max(bytes, 1), TimeWanted / (time + TimeSpan.FromTicks(1))));

        // On a distant server, the time is that of the round trip, and smaller chunks would not shorten it.
        var rowsMin = (int)Math.Clamp(rows * BytesMax / Math.Max(bytes, 1), 1, RowsFirst * GrowthMax);
        Rows = Math.Min(Math.Max((int)(rows * growth), rowsMin), Math.Min(RowsMax, rowsMax));
    }
}
