using ActorBroker.Client;
using ActorBroker.Objects;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class KeySchemaTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private readonly TableDriver _table = new(new MemoryObjectStore()) { Codecs = new(shared.Harness.Client), TopicPartitions = 1 };

    [Fact]
    public async Task A_key_keeps_its_row_when_its_schema_is_widened()
    {
        const long Large = 5_000_000_000;
        await _table.CommitAsync(await ChangeAsync(DataKind.Int32, 1L, "old"), await ChangeAsync(DataKind.Int32, 2L, "gone"));

        await _table.CommitAsync(await ChangeAsync(DataKind.Int64, 1L, "new"), await ChangeAsync(DataKind.Int64, Large, "old"));
        await _table.CommitAsync(
            await ChangeAsync(DataKind.Int64, 2L, "") with { Value = null! }, await ChangeAsync(DataKind.Int64, Large, "large"));

        Assert.Equal(["new", "large"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Theory, InlineData(2, 1L), InlineData(1, "1")]
    public async Task A_key_that_may_have_moved_or_has_other_bytes_is_an_alarm(int partitions, object id)
    {
        _table.TopicPartitions = partitions;
        await _table.CommitAsync(await ChangeAsync(DataKind.Int32, 1L, "old"));

        await _table.CommitAsync(await ChangeAsync(id is long ? DataKind.Int64 : DataKind.String, id, "new"));

        Assert.Contains("rows may appear twice", await _table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_schema_inside_the_key_is_an_alarm()
    {
        await _table.CommitAsync(Change(KeyOf("int32", 1), "a"), Change(KeyOf("int32", 2), "b"));
        Assert.Null(await _table.AlarmAsync());

        await _table.CommitAsync(Change(KeyOf("int64", 1), "c"));

        Assert.Contains("rows may appear twice", await _table.AlarmAsync(), StringComparison.Ordinal);

        static byte[] KeyOf(string type, int id) => Batches.Bytes($$"""{"schema":{"type":"{{type}}"},"payload":{{id}}}""");
    }

    [Fact]
    public async Task Binary_numbers_are_not_taken_for_schemas()
    {
        await _table.CommitAsync(Enumerable.Range(0, 50).Select(id => Change([0, 0, 0, (byte)id, 0, 0, 0, 1], "a")));

        Assert.Equal((50, null), ((await _table.RowsAsync()).Length, await _table.AlarmAsync()));
    }

    [Fact]
    public void The_shape_that_release_1_3_stored_for_a_key_with_a_schema_is_no_alarm()
    {
        var keys = TableState.Parse("""{"keys":{"shapes":{"4294967296":[0]}}}""").Keys;

        keys.AddShape(0, 1, [0, 0, 0, 0, 7, 2], hasSchema: true);

        Assert.Null(keys.Alarm);
    }

    private static ConsumeResult<byte[], byte[]> Change(byte[] key, string value) =>
        TableDriver.Record(null, $$"""{"op":"u","source":{"connector":"x"},"after":{"v":"{{value}}"} }""") with { Key = key };

    private async Task<ConsumeResult<byte[], byte[]>> ChangeAsync(DataKind kind, object id, string value)
    {
        var type = DataType.Row("Key", new DataField("id", DataType.Of(kind)));
        return Change((await _table.Codecs.RegisterAsync($"{kind}", SchemaFormat.Avro, type, default)).Encode(new[] { id }), value);
    }
}
