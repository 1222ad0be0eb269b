using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect.MySql;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Fuzz.Running;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Binlog files of MariaDB 10.11 and MySQL 9.6, given to the reader of the <c>mysql</c> connector. They have every column type,
/// statements and compressed events, and no checksums, which would stop nearly every mutation.</summary>
internal sealed class BinlogTarget : FuzzTarget
{
    private const int MagicBytes = 4, SizeAt = 9;

    public override string Name => "binlog";

    public override IReadOnlyList<FuzzSeed> Seeds { get; } = TestData.FilesOf("ActorBroker.Fuzz/Targets/Binlogs", "*.bin", 24 * 1024);

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var (reading, hasChecksum) = (new Reading(seed.Name.StartsWith("mariadb", StringComparison.Ordinal)), false);
        for (var rest = input.AsMemory(Math.Min(MagicBytes, input.Length)); rest.Length >= BinlogEvent.HeaderBytes;)
        {
            var size = Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(rest.Span[SizeAt..]), 1, rest.Length);
            try
            {
                reading.Take(BinlogEvent.Parse(rest[..size], ref hasChecksum));
            }
            catch (InvalidDataException) when (!input.AsSpan().SequenceEqual(seed.Bytes))
            {
                // The documented error.
            }

            // Never less than a header, or the exceptions for each byte would count as the reader's allocations.
            rest = rest[Math.Max(size, BinlogEvent.HeaderBytes)..];
        }

        if (reading.Rows != 3 && input.AsSpan().SequenceEqual(seed.Bytes)) throw new FuzzFailure($"the seed gave {reading.Rows} rows");
    }

    /// <summary>A byte of a row with only nulls has eight columns, and the decompressors have buffers of their own.</summary>
    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => (4 * base.AllocatedMax(seed, inputBytes)) + (1024 * 1024);

    private sealed class Reading(bool isMariaDb)
    {
        private TableMap? _map;

        public int Rows { get; private set; }

        public void Take(in BinlogEvent next)
        {
            switch (next.Type)
            {
                case EventType.Gtid or EventType.TaggedGtid or EventType.MariaDbGtid:
                    GtidEvent.Parse(next);
                    break;
                case EventType.Query or EventType.CompressedQuery:
                    var query = QueryEvent.Parse(next);
                    _ = new LoggedStatement(Encoding.UTF8.GetString(query.Text), query.SqlMode, query.Database);
                    break;
                case EventType.TableMap:
                    _map = TableMap.Parse(next.Body.Span, isMariaDb);
                    Array.ForEach(_map.Columns, column => ColumnFormat.Of(column).ToType());
                    break;
                case EventType.TransactionPayload:
                    using (var payload = new TransactionPayload(next))
                    {
                        while (payload.TryRead(out var inner)) Take(inner);
                    }

                    break;
                case var _ when next.HasRows && _map is not null:
                    List<(string?[]? Before, string?[]? After)> rows = [];
                    RowsEvent.Read(next, _map, rows);
                    rows.ForEach(row => CheckJson(row.After ?? row.Before!));
                    Rows += rows.Count;
                    break;
            }
        }

        /// <summary>The connector writes such a value into its records without parsing it.</summary>
        private void CheckJson(string?[] row)
        {
            foreach (var (column, text) in _map!.Columns.Zip(row))
            {
                if (column.Type == FieldType.Json && text is not null) JsonDocument.Parse(text, new() { MaxDepth = 200 }).Dispose();
            }
        }
    }
}
