using System.Text;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Tests.Security;

/// <summary>SCRAM authentication, message by message.</summary>
public sealed class ScramTests
{
    private const string ServersNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private const string First = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
    private const string Final =
        "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

    private static readonly ScramCredential Known = ScramCredential.Of(
        ScramMechanism.Sha256, "pencil", Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ=="));

    /// <summary>The example of RFC 7677, 3.</summary>
    [Fact]
    public async Task Exchange_matches_the_RFC_example()
    {
        var authentication = Begin();

        Assert.Equal(
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",
            Text(await StepAsync(authentication, First)));
        var last = await StepAsync(authentication, Final);

        Assert.Equal(("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", "user", null), (Text(last), last.User, last.Refusal));
    }

    [Theory]
    [InlineData("n,,n=user", "first message")]
    [InlineData("n,,n=user,r=", "first message")]
    [InlineData("p=tls-unique,,n=user,r=x", "channel binding")]
    [InlineData("n,,n=us=er,r=x", "name")]
    [InlineData("n,a=admin,n=user,r=x", "authorization ID differs")]
    [InlineData("n,,n=user,r=x,tokenauth=true", "extensions")]
    [InlineData("", "first message")]
    public async Task Invalid_first_message_fails_authentication(string message, string why) =>
        Assert.Contains(why, (await StepAsync(Begin(), message)).Refusal, StringComparison.Ordinal);

    /// <summary>Nonces and channel binding are verified, so a replayed exchange fails, as does one with the server's part
    /// changed.</summary>
    [Theory]
    [InlineData("k0,p=", "k1,p=")]
    [InlineData("c=biws", "c=eSws")]
    [InlineData("p=dHzb", "p=dHzc")]
    [InlineData("AndVQ=", "AndVQ=,x=y")]
    [InlineData("p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", "p=")]
    public async Task Mismatched_final_message_fails_authentication(string part, string changed)
    {
        var authentication = Begin();
        await StepAsync(authentication, First);

        var last = await StepAsync(authentication, Final.Replace(part, changed, StringComparison.Ordinal));

        Assert.NotNull(last.Refusal);
        Assert.Null(last.User);
    }

    /// <summary>librdkafka up to 2.6 repeats its nonce.</summary>
    [Fact]
    public async Task Client_may_repeat_its_nonce()
    {
        var authentication = Begin();
        var response = Text(await StepAsync(authentication, "n,,n=user,r=abc"));
        var final = $"c=biws,r=abcabc{ServersNonce}";
        var authMessage = Encoding.UTF8.GetBytes($"n=user,r=abc,{response},{final}");
        var key = Scram.ClientKey(
            ScramMechanism.Sha256, Scram.SaltedPassword(ScramMechanism.Sha256, "pencil", Known.Salt, Known.Iterations));

        var last = await StepAsync(
            authentication, $"{final},p={Convert.ToBase64String(Scram.Combine(ScramMechanism.Sha256, key, Known.StoredKey, authMessage))}");

        Assert.Equal("user", last.User);
    }

    /// <summary>Prevents user enumeration: an unknown user gets the same challenge each time.</summary>
    [Fact]
    public async Task Unknown_user_is_indistinguishable_from_an_existing_one()
    {
        var first = Text(await StepAsync(Begin(), "n,,n=absent,r=x"));
        var again = Text(await StepAsync(Begin(), "n,,n=absent,r=x"));
        var authentication = Begin();
        await StepAsync(authentication, "n,,n=absent,r=x");

        Assert.Matches(@"^r=x.+,s=[\w+/=]{24},i=4096$", first);
        Assert.Equal(first, again);
        Assert.NotEqual(Users().Find("absent", ScramMechanism.Sha256).Salt, Users().Find("absent", ScramMechanism.Sha512).Salt);
        Assert.Equal(
            "wrong user or password",
            (await StepAsync(authentication, $"c=biws,r=x{ServersNonce},p={Convert.ToBase64String(new byte[32])}")).Refusal);
    }

    [Theory]
    [InlineData("\0user\0pencil", null)]
    [InlineData("user\0user\0pencil", null)]
    [InlineData("\0user\0Pencil", "wrong user or password")]
    [InlineData("\0absent\0pencil", "wrong user or password")]
    [InlineData("admin\0user\0pencil", "its authorization ID differs from the authenticated user")]
    [InlineData("user pencil", "its message is not valid PLAIN")]
    [InlineData("\0\0", "its message is not valid PLAIN")]
    public async Task Plain_password_is_verified_against_the_stored_credential(string message, string? refusal)
    {
        var step = await StepAsync(new PlainSaslServer(Users()), message);

        Assert.Equal(refusal, step.Refusal);
        Assert.Equal(refusal is null ? "user" : null, step.User);
    }

    [Theory]
    [InlineData(ScramMechanism.Sha256)]
    [InlineData(ScramMechanism.Sha512)]
    internal void Stored_credential_round_trips(ScramMechanism mechanism)
    {
        // Scram.Keep hashes the password into the text form of a stored credential.
        var kept = Scram.Keep(mechanism, "pässword", [1, 2, 3, 4]);

        Assert.True(ScramCredential.Parse(kept)!.Matches("pässword"));
        Assert.False(ScramCredential.Parse(kept)!.Matches("password"));
        Assert.Null(ScramCredential.Parse(kept[..^8]));
        Assert.Null(ScramCredential.Parse("secret"));
        Assert.DoesNotContain(
            Convert.ToBase64String(ScramCredential.Parse(kept)!.StoredKey), ScramCredential.Parse(kept)!.ToString(),
            StringComparison.Ordinal);
    }

    private static UserDirectory Users() => new(user => user == "user" ? [Known] : [], new byte[32]);

    private static ScramSaslServer Begin() => new(ScramMechanism.Sha256, Users(), ServersNonce);

    private static async Task<SaslStep> StepAsync(ISaslServer authentication, string message) =>
        await authentication.EvaluateAsync(Encoding.UTF8.GetBytes(message));

    private static string Text(SaslStep step) => Encoding.UTF8.GetString(step.Response);
}
