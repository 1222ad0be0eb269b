using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor;

namespace ActorBroker.Simulation.Checks;

public sealed class ExcusesTests
{
    private static readonly string[] ModelTopics = ["a", "b"];

    [Fact]
    public void A_doctor_that_cannot_connect_excuses_only_a_stop()
    {
        var excuses = new Excuses(findings: null, ModelTopics);

        Assert.Equal([SymptomKind.Stop], Enum.GetValues<SymptomKind>().Where(kind => excuses.Cover(new(kind, "a", ""))));
    }

    [Theory]
    [InlineData(new long[] { 5, 7 }, true)]
    [InlineData(new long[] { 5, 20, 900 }, true)]
    [InlineData(new long[] { 4, 5 }, false)]
    [InlineData(new long[] { 5, 8 }, false)]
    public void The_alarms_must_name_the_offset_of_every_record(long[] offsets, bool isExcused)
    {
        Finding[] findings =
            [AlarmOf("set-aside", new OffsetRange("a", 0, 5, 8)), AlarmOf("possible-loss", new OffsetRange("a", 0, 20, null))];

        Assert.All([SymptomKind.Loss, SymptomKind.Duplicate, SymptomKind.Wrong], kind => Assert.Equal(
            isExcused, Covers(new(kind, "a", "") { Origins = [.. offsets.Select(at => new Origin(at, at + 1))] }, findings)));
    }

    [Fact]
    public void An_alarm_of_several_topics_excuses_no_other_topic()
    {
        var alarm = AlarmOf("possible-loss", new("b", 0, 0, null), new("__consumer_offsets", 0, 0, null));

        Assert.True(Covers(LossOf("b"), alarm));
        Assert.False(Covers(LossOf("a"), alarm));
    }

    [Fact]
    public void State_outside_the_model_needs_an_alarm_outside_the_model()
    {
        Assert.True(Covers(new(SymptomKind.Loss, "", ""), AlarmOf("possible-loss", new OffsetRange("__consumer_offsets", 0, 0, null))));
        Assert.False(Covers(new(SymptomKind.Loss, "", ""), AlarmOf("possible-loss", new OffsetRange("a", 0, 0, null))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_loss_of_transaction_state_excuses_only_transactional_records(bool isTransactional)
    {
        var alarm = AlarmOf("possible-loss", new OffsetRange("__transaction_state", 0, 0, null));

        Assert.Equal(isTransactional, Covers(LossOf("a") with { Origins = [new(0, null, isTransactional)] }, alarm));
    }

    [Fact]
    public void A_damaged_range_excuses_a_stop_but_only_a_lost_tail_excuses_a_loss()
    {
        var lostTail = AlarmOf("damage", new OffsetRange("a", 0, 0, null));
        var damagedRange = lostTail with { Command = ["topics", "repair", "a"] };

        Assert.True(Covers(new(SymptomKind.Stop, "a", ""), damagedRange));
        Assert.False(Covers(LossOf("a"), damagedRange));
        Assert.True(Covers(LossOf("a"), lostTail));
    }

    [Theory]
    [InlineData("under-replicated", "a", true)]
    [InlineData("under-replicated", "b", false)]
    [InlineData("node-away", "2", true)]
    [InlineData("possible-loss", "a", false)]
    public void An_unrepaired_replica_needs_a_check_that_reports_it(string check, string subject, bool isExcused)
    {
        var symptom = new Symptom(SymptomKind.Unrepaired, "a", "") { Checks = Excuses.OfReplicas };

        Assert.Equal(isExcused, Covers(symptom, new Finding(check, subject, "", "")));
    }

    [Fact]
    public void A_rollback_excuses_neither_destruction_nor_divergence_nor_flapping()
    {
        var excused = Enum.GetValues<SymptomKind>().Where(kind => Covers(new(kind, "a", ""), AlarmOf("rollback")));

        Assert.Equal([SymptomKind.Loss, SymptomKind.Wrong, SymptomKind.Duplicate, SymptomKind.Stop], excused);
    }

    private static Finding AlarmOf(string check, params OffsetRange[] ranges) =>
        new(check, ranges is [var only] ? only.Topic : "", "", "", "alarms", "accept", "ID") { Ranges = ranges };

    private static Symptom LossOf(string topic) => new(SymptomKind.Loss, topic, "") { Origins = [new(3, 4)] };

    private static bool Covers(Symptom symptom, params Finding[] findings) => new Excuses(findings, ModelTopics).Cover(symptom);
}
