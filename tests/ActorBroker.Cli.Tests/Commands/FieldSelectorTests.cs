using System.Text.Json;
using ActorBroker.Cli.Erasure;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class FieldSelectorTests
{
    [Theory]
    [InlineData("7", "7.0", true), InlineData("7.0", "7", true), InlineData("7", "07", false), InlineData("1.1", "1.10", false)]
    [InlineData("v1", "v1.0", false), InlineData("07", "07.0", false)]
    public void A_whole_number_matches_in_both_spellings_after_its_column_has_become_text(string given, string cell, bool matches) =>
        Assert.Equal(matches, new FieldSelector("id", given).Matches(JsonElement.Parse($$"""{"id":"{{cell}}"}""")));
}
