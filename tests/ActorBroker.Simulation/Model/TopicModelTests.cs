using ActorBroker.Simulation.Checks;

namespace ActorBroker.Simulation.Model;

public sealed class TopicModelTests
{
    /// <summary>One key has two values, an aborted one, a tombstone and another value, at the offsets 0 to 4.</summary>
    [Theory]
    [InlineData("delete", "0134", null)]
    [InlineData("delete", "134", nameof(SymptomKind.Loss))]
    [InlineData("delete", "01234", nameof(SymptomKind.Wrong))]
    [InlineData("delete", "01344", nameof(SymptomKind.Duplicate))]
    [InlineData("compact", "4", null)]
    [InlineData("compact", "013", nameof(SymptomKind.Loss))]
    [InlineData("compact", "1", "Loss Wrong")]
    public void A_read_may_lack_only_what_the_settings_remove(string policy, string offsetsRead, string? symptoms)
    {
        var topic = new TopicModel("t", new() { ["cleanup.policy"] = policy });
        var all = Enumerable.Range(0, 5).Select(at => new ReadRecord(at, 0, new([1], at == 3 ? null : [(byte)at], []))).ToList();
        foreach (var (offset, _, content) in all)
        {
            topic.Add(new(content, Shape.Small, 0) { Offset = offset, Outcome = offset == 2 ? Outcome.Aborted : Outcome.Committed });
        }

        var found = topic.Compare("a fetch", [.. offsetsRead.Select(digit => all[digit - '0'])]);

        Assert.Equal(symptoms ?? "", string.Join(' ', found.Select(symptom => symptom.Kind)));
    }

    [Fact]
    public void A_loss_names_the_offsets_that_could_explain_each_missing_record()
    {
        var topic = new TopicModel("t", []);
        topic.Add(new(new([1], [1], []), Shape.Small, 0) { Offset = 3, Outcome = Outcome.Committed });
        topic.Add(new(new([1], [2], []), Shape.Small, 0) { Offset = 4, Outcome = Outcome.Committed, IsTransactional = true });
        topic.Add(new(new([1], [3], []), Shape.Small, 0) { Offset = 9, Outcome = Outcome.Committed, MayBeDelayed = true });

        var loss = Assert.Single(topic.Compare("a fetch", []));

        Assert.Equal([new(3, 4), new(4, null, IsTransactional: true), new(0, null)], loss.Origins);
    }
}
