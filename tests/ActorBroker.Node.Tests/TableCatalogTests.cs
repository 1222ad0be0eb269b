using ActorBroker.Messages.Configuration;
using Akka.Configuration;

namespace ActorBroker.Node.Tests;

public sealed class TableCatalogTests
{
    [Fact]
    public void A_token_is_valid_on_any_node_for_its_user_until_it_expires()
    {
        var token = TokensAt(TimeSpan.Zero).Issue("ada");
        var other = TokensAt(CatalogTokens.Lifetime - TimeSpan.FromSeconds(1));
        var (ada, bob) = (token.Split('~'), other.Issue("bob").Split('~'));

        Assert.Equal("ada", other.UserOf(token));
        Assert.Null(TokensAt(CatalogTokens.Lifetime).UserOf(token));
        Assert.All(
            [$"{bob[0]}~{ada[1]}~{ada[2]}", $"{ada[0]}~{bob[1]}~{ada[2]}", token[..^1], other.Issue("unknown"), "~~", "!~9999~", ""],
            forged => Assert.Null(other.UserOf(forged)));
    }

    [Theory]
    [InlineData("token = pencil", "url is missing")]
    [InlineData("url = \"http://user:pencil@localhost\"", "no credentials")]
    [InlineData("url = \"http://localhost\", client-secret = pencil", "go together")]
    [InlineData("url = \"http://localhost\", secret = pencil", "secret is unknown")]
    public void Invalid_settings_of_an_external_catalog_are_refused_without_their_values(string settings, string message)
    {
        var config = ConfigurationFactory.ParseString($"actorbroker.connect.table-catalog {{ {settings} }}");

        var refusal = Assert.Throws<SettingsException>(() => ConnectSettings.Read(config));

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("pencil", refusal.Message, StringComparison.Ordinal);
    }

    private static CatalogTokens TokensAt(TimeSpan time) => new(user => user == "unknown" ? null : [1, 2, 3], new FixedClock(time));

    private sealed class FixedClock(TimeSpan sinceEpoch) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + sinceEpoch;
    }
}
