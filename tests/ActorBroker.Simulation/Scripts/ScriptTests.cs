using ActorBroker.Simulation.Checks;

namespace ActorBroker.Simulation.Scripts;

public sealed class ScriptTests
{
    [Fact]
    public void Shrinking_keeps_only_the_steps_and_options_that_a_failure_needs()
    {
        var script = Script.Of("", 1, ["cluster 3 a.b=1; topic a x.y=1 key.index=true; topic b; write b; kill 1; write a codec=lz4"]);
        string[] needed = ["key.index=true", "codec=lz4"];

        var shrunk = Shrinker.Shrink(script, each => !needed.Except(each.Steps.SelectMany(step => step.Options)).Any());

        Assert.Equal("cluster 3; topic a key.index=true; write a codec=lz4", string.Join("; ", shrunk.Steps));
    }

    [Theory]
    [InlineData("cut-power 1", nameof(SymptomKind.Loss), true, true)]
    [InlineData("cut-power 1", nameof(SymptomKind.Loss), false, false)]
    [InlineData("cut-power 1", nameof(SymptomKind.Flapping), true, false)]
    [InlineData("kill 1", nameof(SymptomKind.Loss), true, false)]
    public void An_expected_failure_needs_its_symptom_its_steps_and_its_budget(string step, string kind, bool isBeyond, bool isExpected)
    {
        var failed = Script.Of("", 1, ["cluster 3", step]);
        var known = new StoredScript(failed, [SymptomKind.Loss], [new("^cut-power")]) { IsBeyondBudget = true };

        var triggers = known.TriggersIn(failed, [new(Enum.Parse<SymptomKind>(kind), "a", "") { IsBeyondBudget = isBeyond }]);

        Assert.Equal(isExpected ? [failed.Steps[1]] : [], triggers);
    }
}
