using System.Globalization;
using System.Text;
using ActorBroker.Delays;
using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Delays;

/// <summary>Due times of records appended while the leader's clock was an hour ahead.</summary>
public sealed class DeliveryRulesTests
{
    private const long RequestedMs = 1_900_000_000_000;
    private const long AheadMs = RequestedMs + 3_600_000;

    private static readonly string Requested = RequestedMs.ToString(CultureInfo.InvariantCulture);

    [Fact]
    public void Absolute_due_time_ignores_the_leader_clock() =>
        Assert.Equal(RequestedMs, DueMs(DeliverySettings.Default, "deliver-at", Requested));

    [Fact]
    public void A_dead_letter_is_due_at_once() =>
        Assert.Equal(0, DueMs(DeliverySettings.Default with { Delays = "1s" }, "retry.attempt", "1"));

    [Fact]
    public void Relative_delay_counts_from_the_leader_clock()
    {
        Assert.Equal(AheadMs, DueMs(DeliverySettings.Default, "deliver-after", "0"));
        Assert.Equal(AheadMs + 5, DueMs(DeliverySettings.Default with { DelayMs = 5 }, "deliver-at", Requested));
    }

    private static long DueMs(DeliverySettings settings, string header, string value)
    {
        var writer = new BatchWriter();
        writer.Add(1, NullableBytes.Null, "pay"u8.ToArray(), [new(header, Encoding.UTF8.GetBytes(value))]);
        Assert.Equal(BatchError.None, BatchCheck.Check(writer.ToArray(), int.MaxValue, out var batch));
        using var records = new RecordReader(batch);
        Assert.True(records.MoveNext());
        Assert.Null(new DeliveryRules("billing.retry", settings, AheadMs).Evaluate(records.Current, out var hold));
        return hold!.Value.DueMs(AheadMs);
    }
}
