using System.Text;
using ActorBroker.WebConsole.Records;

namespace ActorBroker.WebConsole.Tests.Api;

public sealed class AccentSearchTests
{
    private const string Composed = "Caf\u00e9", Decomposed = "Cafe\u0301";

    [Theory]
    [InlineData(Composed, true)]
    [InlineData(Decomposed, true)]
    [InlineData(@"Caf\u00e9", true)]
    [InlineData(@"Cafe\u0301", true)]
    [InlineData("CAF\u00c9", false)]
    [InlineData(@"Caf\u00e9 München", false)]
    public void Both_forms_of_an_accent_match_each_other_and_not_the_bare_letter(string stored, bool isEqual)
    {
        var value = Encoding.UTF8.GetBytes($$"""{"t":"{{stored}}"}""");

        Assert.All([Composed, Decomposed], word =>
        {
            Assert.True(new TextFinder(word).IsIn(value));
            Assert.True(new FieldFilter($"t ~ {word}").Matches(null, value));
            Assert.Equal(isEqual, new FieldFilter($"t = \"{word}\"").Matches(null, value));
        });
        Assert.False(new TextFinder("cafe").IsIn(value));
        Assert.False(new FieldFilter("t ~ cafe").Matches(null, value));
    }

    [Fact]
    public void Length_after_a_key_is_no_accent() => Assert.True(new TextFinder("cafe").MayBeIn([.. "cafe"u8, 0xCC, 0x81, 0x01]));

    [Fact]
    public void Composing_allocates_nothing()
    {
        const int Rounds = 10_000;
        var (text, fields) = (new TextFinder(Composed), new FieldFilter($"t = {Composed}"));
        var value = Encoding.UTF8.GetBytes($$"""{"t":"{{Decomposed}}"}""");
        Assert.True(text.IsIn(value) && fields.Matches(null, value));

        var (before, matches) = (GC.GetAllocatedBytesForCurrentThread(), 0);
        for (var i = 0; i < Rounds; i++) matches += text.IsIn(value) && fields.Matches(null, value) ? 1 : 0;

        Assert.Equal((Rounds, 0), (matches, (GC.GetAllocatedBytesForCurrentThread() - before) / Rounds));
    }
}
