using ActorBroker.Connect.Postgres;

namespace ActorBroker.Connect.Tests.Postgres;

public sealed class TablePatternTests
{
    [Theory]
    [InlineData("PUBLIC.*", "public", "Orders", true)]
    [InlineData("public.*", "public.old", "orders", false)]
    [InlineData("*.orders", "eu", "orders", true)]
    [InlineData("*_log", "public", "audit_log", true)]
    [InlineData("*", "eu", "orders", false)]
    [InlineData("\"A.\"\"b\".t*", "A.\"b", "t", true)]
    [InlineData("\"a*?\"", "public", "abc", false)]
    public void Patterns_follow_the_quoting_rules_of_SQL(string pattern, string schema, string table, bool matches) =>
        Assert.Equal(matches, new TablePattern(pattern).Matches(schema, table));
}
