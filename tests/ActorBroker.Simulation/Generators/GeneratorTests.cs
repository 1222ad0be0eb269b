using System.Text.RegularExpressions;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Topics;

namespace ActorBroker.Simulation.Generators;

public sealed class GeneratorTests
{
    [Fact]
    public void Every_topic_setting_is_chosen_or_exempt_with_a_reason()
    {
        var chosen = TopicChoices.Settings.Values.SelectMany(choices => choices).SelectMany(choice => new Step(choice).Settings.Keys);
        var others = TopicSetting.All.Values.Where(setting => !setting.IsIdle).Select(setting => setting.Name).Except(chosen).ToList();
        var exemptions = TopicChoices.Exempt.Keys.Select(pattern => new Regex($"^({pattern})$")).ToList();

        var forgotten = others.FindAll(name => !exemptions.Exists(pattern => pattern.IsMatch(name)));

        Assert.True(forgotten.Count == 0, $"Add these to Settings or Exempt in {nameof(TopicChoices)}: {string.Join(' ', forgotten)}");
        Assert.All(exemptions, pattern => Assert.Contains(others, pattern.IsMatch));
    }

    [Fact]
    public void The_settings_of_one_seed_cover_every_pair_of_choices()
    {
        var subjects = SettingsGenerator.Subjects;

        var rows = Pairwise.Cover(subjects, Draws.From(1));

        Assert.All(
            from one in subjects from other in subjects where one.Key != other.Key select (one, other),
            pair => Assert.Equal(
                pair.one.Value.Length * pair.other.Value.Length, rows.DistinctBy(row => (row[pair.one.Key], row[pair.other.Key])).Count()));
        Assert.Equal(rows.Count, SettingsGenerator.Generate(1).SelectMany(script => script.Steps).Count(step => step.Verb == "topic"));
    }

    [Fact]
    public void The_report_names_the_pairs_that_never_met()
    {
        var pairs = new PairCoverage();

        pairs.Add(Script.Of("", 1, ["drain 1; slow-disk 2"]).Steps);
        pairs.Add(Script.Of("", 1, ["fill-disk 3"]).Steps);

        var neverMet = $"{pairs}".Split('\n').Single(line => line.StartsWith("  drain:", StringComparison.Ordinal));
        Assert.Contains("fill-disk", neverMet, StringComparison.Ordinal);
        Assert.DoesNotContain("slow-disk", neverMet, StringComparison.Ordinal);
    }
}
