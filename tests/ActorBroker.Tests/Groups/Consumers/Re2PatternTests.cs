using ActorBroker.Groups.Consumers;

namespace ActorBroker.Tests.Groups.Consumers;

public sealed class Re2PatternTests
{
    [Theory]
    [InlineData("pay-[[:digit:]]+", "pay-12", "pay-d")]
    [InlineData("[[:^alpha:]x]+", "1.x", "1.y")]
    [InlineData("[^[:upper:][:punct:]]+", "a1", "a_")]
    [InlineData("[[:digit:]-z]+", "1-z", "a")]
    [InlineData(@"\Qorders.eu\E+", "orders.euu", "orders-eu")]
    [InlineData(@"a|\Qb.", "b.", "bc")]
    [InlineData("(?P<k>a)(?<1x>b)", "ab", "abb")]
    [InlineData(@"\pL\PL\p{^Lu}", "a1b", "a1B")]
    [InlineData(@"\p{Latin}[\p{Greek}\d]\P{Han}", "a1_", "aa_")]
    [InlineData("(?U)a+(?iU:b)(?-U:c)", "aaBc", "aaBC")]
    [InlineData(@"a\x{2E}\_\056\x2d", "a._.-", "ab_.-")]
    [InlineData("[]a[]+", "aa", "b")]
    [InlineData("[a-z-[b]+", "b-", "1")]
    [InlineData("(^a.*)|(^b$)", "ax", "bx")]
    public void A_pattern_matches_whole_names_as_in_RE2(string pattern, string matching, string other)
    {
        var regex = Re2Pattern.Read(pattern, out var error);

        Assert.Null(error);
        Assert.Equal((true, false), (regex!.IsMatch(matching), regex.IsMatch(other)));
    }

    [Theory]
    [InlineData("[[:digits:]]")]
    [InlineData(@"\p{Alpha}")]
    [InlineData(@"\.(")]
    [InlineData(@"a\")]
    [InlineData("[a")]
    [InlineData("(?=a)a")]
    public void An_invalid_pattern_is_refused_by_its_own_text(string pattern)
    {
        Assert.Null(Re2Pattern.Read(pattern, out var error));
        Assert.StartsWith(pattern, error, StringComparison.Ordinal);
    }
}
