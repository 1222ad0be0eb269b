using System.Security.Cryptography;
using System.Text;
using ActorBroker.Security.Sasl;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Tests.Security;

/// <summary>Authentication with tokens from an external issuer.</summary>
public sealed class TokenAuthenticationTests : IDisposable
{
    private static readonly TokenSettings Settings = new(
        new Uri("https://issuer.example/keys"), "https://issuer.example", "brokers", "sub");
    private readonly RSA _rsa = RSA.Create(2048);
    private readonly RsaSecurityKey _key;
    private OAuthSaslServer _authentication;
    private string _published;
    private int _reads;

    public TokenAuthenticationTests()
    {
        _key = new RsaSecurityKey(_rsa) { KeyId = "1" };
        _published = Publish(_key);
        _authentication = new OAuthSaslServer(new TokenValidator(
            Settings,
            new TokenKeys(
                () =>
                {
                    _reads++;
                    return Task.FromResult(_published);
                },
                TimeProvider.System),
            TimeProvider.System));
    }

    [Fact]
    public async Task Valid_token_authenticates_until_it_expires()
    {
        var step = await StepAsync(Token(_key));

        Assert.Equal(("alice", null), (step.User, step.Refusal));
        Assert.InRange(step.Until!.Value, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddMinutes(6));
        await StepAsync(Token(_key));
        Assert.Equal(1, _reads);
    }

    [Fact]
    public async Task Expired_tokens_and_tokens_for_others_are_rejected()
    {
        await ExpectRefusalAsync("has expired", Token(_key, minutes: -5));
        await ExpectRefusalAsync("another issuer", Token(_key, issuer: "https://other.example"));
        await ExpectRefusalAsync("another audience", Token(_key, audience: "others"));
        await ExpectRefusalAsync("no claim sub", Token(_key, user: null));
        await ExpectRefusalAsync("token is invalid", "x.y.z");
        Assert.Equal("its authorization ID differs from the authenticated user", (await StepAsync(Token(_key), "a=admin")).Refusal);
    }

    /// <summary>Known vulnerabilities: no signature, or one that uses the public key as a shared secret.</summary>
    [Fact]
    public async Task A_token_has_to_be_signed_by_its_issuer()
    {
        var unsigned = new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            Description(null, 5, Settings.Issuer, Settings.Audience, "alice"));
        var withPublicKey = new SymmetricSecurityKey(_rsa.ExportSubjectPublicKeyInfo()) { KeyId = "1" };
        using var other = RSA.Create(2048);

        Assert.NotNull((await StepAsync(unsigned)).Refusal);
        Assert.NotNull((await StepAsync(Token(withPublicKey, SecurityAlgorithms.HmacSha256))).Refusal);
        Assert.NotNull((await StepAsync(Token(new RsaSecurityKey(other) { KeyId = "1" }))).Refusal);
    }

    /// <summary>Unknown keys do not each cause a request to the issuer.</summary>
    [Fact]
    public async Task Many_unknown_keys_cause_one_request()
    {
        using var other = RSA.Create(2048);
        for (var i = 0; i < 5; i++)
        {
            await ExpectRefusalAsync("a key that the issuer does not have", Token(new RsaSecurityKey(other) { KeyId = $"new-{i}" }));
        }

        Assert.Equal(1, _reads);
    }

    [Theory]
    [InlineData("a, brokers", "brokers", "alice")]
    [InlineData("a, brokers", "", null)]
    [InlineData("*", "", "alice")]
    public async Task A_token_needs_one_of_the_audiences_unless_any_is_allowed(string allowed, string audience, string? user)
    {
        var keys = new TokenKeys(() => Task.FromResult(_published), TimeProvider.System);
        _authentication = new OAuthSaslServer(new TokenValidator(Settings with { Audience = allowed }, keys, TimeProvider.System));
        Assert.Equal(user, (await StepAsync(Token(_key, audience: audience))).User);
    }

    [Theory]
    [InlineData(null, "404")]
    [InlineData("<html>", "it is not a JSON Web Key Set")]
    [InlineData("{\"issuer\":\"x\"}", "it has no signing keys")]
    public async Task Keys_that_cannot_be_read_are_reported_with_the_cause(string? response, string problem)
    {
        List<string> reported = [];
        var keys = new TokenKeys(
            () => Task.FromResult(response ?? throw new HttpRequestException("404")), TimeProvider.System, reported.Add);
        _authentication = new OAuthSaslServer(new TokenValidator(Settings, keys, TimeProvider.System));
        await ExpectRefusalAsync("could not read the issuer's keys", Token(_key));
        Assert.Contains(problem, reported);
    }

    public void Dispose() => _rsa.Dispose();

    private static string Publish(RsaSecurityKey key)
    {
        var web = JsonWebKeyConverter.ConvertFromRSASecurityKey(new RsaSecurityKey(key.Rsa.ExportParameters(false)) { KeyId = key.KeyId });
        return $$"""{"keys":[{"kty":"RSA","kid":"{{web.Kid}}","use":"sig","n":"{{web.N}}","e":"{{web.E}}"}]}""";
    }

    private static string Token(
        SecurityKey key, string algorithm = SecurityAlgorithms.RsaSha256, double minutes = 5, string issuer = "https://issuer.example",
        string audience = "brokers", string? user = "alice") =>
        new JsonWebTokenHandler().CreateToken(Description(new SigningCredentials(key, algorithm), minutes, issuer, audience, user));

    private static SecurityTokenDescriptor Description(
        SigningCredentials? credentials, double minutes, string issuer, string audience, string? user) => new()
        {
            Issuer = issuer,
            Audience = audience,
            Claims = user is null ? new Dictionary<string, object>() : new Dictionary<string, object> { ["sub"] = user },
            NotBefore = DateTime.UtcNow.AddMinutes(-10),
            Expires = DateTime.UtcNow.AddMinutes(minutes),
            SigningCredentials = credentials,
        };

    private async Task ExpectRefusalAsync(string why, string token) =>
        Assert.Contains(why, (await StepAsync(token)).Refusal, StringComparison.Ordinal);

    private async Task<SaslStep> StepAsync(string token, string authorizationId = "") =>
        await _authentication.EvaluateAsync(Encoding.UTF8.GetBytes($"n,{authorizationId},\x01" + $"auth=Bearer {token}\x01\x01"));
}
