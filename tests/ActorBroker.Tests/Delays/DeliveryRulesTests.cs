using System.Globalization;
using System.Text;
using ActorBroker.Delays;
using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Delays;

/// <summary>Due times of records appended while the leader's clock was an hour ahead.</summary>
public sealed class DeliveryRulesTests
{
    private const long WishedMs = 1_900_000_000_000;
    private const long AheadMs = WishedMs + 3_600_000;

    private static readonly string Wished = WishedMs.ToString(CultureInfo.InvariantCulture);

    [Fact]
    public void A_time_holds_whatever_the_clock_said() => Assert.Equal(WishedMs, DueMs(DeliverySettings.Default, "deliver-at", Wished));

    [Fact]
    public void A_dead_letter_is_due_at_once() => Assert.Equal(0, DueMs(DeliverySettings.Default with { Delays = "1s" }, "retry.attempt", "1"));

    [Fact]
    public void A_delay_counts_from_that_clock()
    {
        Assert.Equal(AheadMs, DueMs(DeliverySettings.Default, "deliver-after", "0"));
        Assert.Equal(AheadMs + 5, DueMs(DeliverySettings.Default with { DelayMs = 5 }, "deliver-at", Wished));
    }

    private static long DueMs(DeliverySettings settings, string header, string value)
    {
        var writer = new BatchWriter();
        writer.Add(1, NullableBytes.Null, "pay"u8.ToArray(), [new(header, Encoding.UTF8.GetBytes(value))]);
        Assert.Equal(BatchError.None, BatchCheck.Check(writer.ToArray(), int.MaxValue, out var batch));
        using var records = new RecordReader(batch);
        Assert.True(records.MoveNext());
        Assert.Null(new DeliveryRules("billing.retry", settings, AheadMs).Judge(records.Current, out var hold));
        return hold!.Value.DueMs(AheadMs);
    }
}
