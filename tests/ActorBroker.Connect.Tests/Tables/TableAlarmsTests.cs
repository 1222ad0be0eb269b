using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class TableAlarmsTests
{
    private const long HourMs = 3600 * 1000, DayMs = 24 * HourMs;

    [Fact]
    public void The_last_notice_of_each_cause_lasts_for_its_own_day()
    {
        var (random, state, nowMs) = (new Random(1), new TableState(), DayMs);
        Dictionary<int, (string Text, long AtMs)> last = [];
        for (var step = 0; step < 2000; step++, nowMs += random.Next(13) * HourMs)
        {
            for (var left = random.Next(3); left > 0; left--)
            {
                // A quoted value may look like the stored form.
                var cause = random.Next(5);
                state.Alarms.Notify($"cause{cause}", $"{step} [cause1 1]\n{left}", isLoss: cause == 0);
                last[cause] = ($"{step} [cause1 1] {left}", nowMs);
            }

            state.Alarms.Stamp(nowMs);
            state = TableState.Parse(state.ToString());

            var (readMs, withLosses) = (nowMs + (random.Next(25) * HourMs), random.Next(2) == 0);
            var expected = last.Where(each => readMs - each.Value.AtMs < DayMs && (withLosses || each.Key != 0));
            Assert.Equal(expected.Select(each => each.Value.Text).Order(), state.Alarms.At(readMs, withLosses).OfType<string>().Order());
        }
    }

    [Fact]
    public void The_notice_of_an_earlier_release_keeps_its_time()
    {
        var alarms = TableState.Parse("""{"alarms":{"notice":"old\nvalue","notice-ms":5}}""").Alarms;

        alarms.Notify("cells", "new");
        alarms.Stamp(HourMs);

        Assert.Equal(["old value", "new"], alarms.At(DayMs + 4, withLosses: false).OfType<string>());
        Assert.Equal(["new"], alarms.At(DayMs + 5, withLosses: false).OfType<string>());
        Assert.Equal(HourMs, alarms.NoticedAtMs);
    }
}
