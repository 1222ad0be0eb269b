using ActorBroker.Log.Files;
using ActorBroker.Security.Sasl;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Security;

/// <summary>Groups, the cache, and an issuer that changes its keys or is down.</summary>
public sealed class TokenValidatorTests : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    private readonly TokenIssuer _issuer = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    private readonly List<string> _warnings = [];
    private Task<string> _published;

    public TokenValidatorTests() => _published = Task.FromResult(_issuer.Keys);

    [Theory]
    [InlineData("groups", "'groups': ['a', '/b c', 'a']", "Group:/b c|Group:a")]
    [InlineData("groups", "'groups': 'CN=a,DC=b'", "Group:CN=a,DC=b")]
    [InlineData("groups", "'groups': []", "")]
    [InlineData("realm_access.roles", "'realm_access': {'roles': ['a']}", "Group:a")]
    [InlineData("https://example.com/groups", "'https://example.com/groups': ['a']", "Group:a")]
    [InlineData("access.my.client.roles", "'access': {'my': 1, 'my.client': {'roles': ['a']}}", "Group:a")]
    [InlineData("roles", "'roles': ['a'], '_claim_names': {'groups': 'src1'}, 'hasgroups': true", "Group:a")]
    [InlineData(null, "'groups': ['a'], '_claim_names': {'groups': 'src1'}", "")]
    public async Task Groups_come_from_the_configured_claim(string? claim, string claims, string groups)
    {
        var verdict = await Validator(claim).ValidateAsync(_issuer.Issue(claims));

        Assert.Equal(groups, string.Join('|', verdict.User!.Groups.Order(StringComparer.Ordinal)));
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task A_missing_claim_is_reported_once_for_each_user_and_kind_of_token()
    {
        var validator = Validator("groups");
        foreach (var claims in (string[])["'groups': ['a']", "'roles': ['a']", "'roles': ['b']", "'sub': 'shop'"])
        {
            Assert.NotNull((await validator.ValidateAsync(_issuer.Issue(claims))).User);
        }

        Assert.NotNull((await validator.ValidateIdTokenAsync(_issuer.Issue("'aud': 'console'"))).User);
        Assert.Equal(
            ["The access token of alice", "The access token of shop", "The ID token of alice"],
            _warnings.Select(warning => warning.Split(" has no claim groups")[0]));
    }

    [Fact]
    public async Task Id_tokens_and_access_tokens_do_not_replace_each_other()
    {
        var (validator, access, id) = (Validator(), _issuer.Issue(), _issuer.Issue("'aud': 'console'"));
        Assert.NotNull((await validator.ValidateAsync(access)).User);
        Assert.NotNull((await validator.ValidateIdTokenAsync(id)).User);

        Assert.Null((await validator.ValidateAsync(id)).User);
        Assert.Null((await validator.ValidateIdTokenAsync(access)).User);
        Assert.Equal("A token is for another audience: it has 'console', and broker.security.oauth.audience is 'brokers'", _warnings[0]);
    }

    [Theory]
    [InlineData("'token_use': 'id'", true)]
    [InlineData("'typ': 'ID', 'client_id': 'shop'", true)]
    [InlineData("'typ': 'Logout'", true)]
    [InlineData("'nonce': 'n'", true)]
    [InlineData("'aud': ['brokers', 'console']", true)]
    [InlineData("'typ': 'Bearer', 'nonce': 'n'", false)]    // Keycloak before 25
    [InlineData("'aud': ['brokers', 'console'], 'azpacr': '1'", false)]
    [InlineData("'nonce': 'n', 'scp': ['kafka']", false)]
    [InlineData("'token_use': 'access'", false)]
    [InlineData("'typ': {'a': 1}, 'token_use': [7]", false)]
    public async Task An_ID_token_is_refused_also_with_an_accepted_audience(string claims, bool isIdToken)
    {
        foreach (var audience in (string[])[TokenIssuer.Audience, "*"])
        {
            var verdict = await Validator(audience: audience).ValidateAsync(_issuer.Issue(claims));

            Assert.Equal(isIdToken ? "its token is an ID token: send the access token instead" : null, verdict.Refusal);
        }
    }

    [Theory]
    [InlineData("'aud': null, 'client_id': 'brokers'", true)]
    [InlineData("'aud': 'brokers/'", true)]
    [InlineData("'aud': null, 'client_id': 'other'", false)]
    [InlineData("'aud': 'other', 'client_id': 'brokers'", false)]
    [InlineData("'aud': null, 'client_id': null", false)]
    public async Task The_client_ID_counts_only_in_a_token_without_an_audience(string claims, bool isValid) => Assert.Equal(
        isValid ? null : "its token is for another audience (broker.security.oauth.audience)",
        (await Validator().ValidateAsync(_issuer.Issue(claims))).Refusal);

    [Fact]
    public async Task A_new_key_under_the_same_ID_is_fetched_at_most_every_ten_seconds()
    {
        using TokenIssuer second = new(_issuer.KeyId), third = new(_issuer.KeyId);
        var validator = Validator();

        _published = Task.FromResult(second.Keys);
        Assert.NotNull((await validator.ValidateAsync(second.Issue())).User);
        _published = Task.FromResult(third.Keys);
        Assert.Null((await validator.ValidateAsync(third.Issue())).User);
        _clock.Advance(TimeSpan.FromSeconds(10));
        Assert.NotNull((await validator.ValidateAsync(third.Issue())).User);
    }

    [Theory]
    [InlineData("""{"error":"maintenance"}""")]
    [InlineData("""{"keys":[]}""")]
    [InlineData("""{"keys":[{"kty":"RSA","kid":"1"}]}""")]
    [InlineData("""{"keys":[{"kty":"oct","kid":"1","k":"c2VjcmV0"}]}""")]
    [InlineData("<html>")]
    [InlineData("")]
    public async Task A_response_without_usable_keys_replaces_neither_the_cached_nor_the_stored_ones(string response)
    {
        using var folder = new TemporaryFolder();
        var file = new TokenKeysFile(new DiskFiles(isDurable: false), folder.Path, new Uri(TokenIssuer.Name), Assert.Fail);
        var validator = Validator(file: file);

        _published = Task.FromResult(response);
        _clock.Advance(TimeSpan.FromHours(1));

        Assert.NotNull((await validator.ValidateAsync(_issuer.Issue())).User);
        Assert.NotNull((await Validator(file: file).ValidateAsync(_issuer.Issue())).User);
        Assert.Equal(_issuer.Keys, file.Read());
    }

    [Fact]
    public async Task A_cached_token_ends_at_its_expiry()
    {
        var (validator, token) = (Validator(), _issuer.Issue($"'exp': {_clock.GetUtcNow().ToUnixTimeSeconds() + 5}"));
        var first = await validator.ValidateAsync(token);
        Assert.NotNull(first.User);
        Assert.Same(first.User, (await validator.ValidateAsync(token)).User);

        _clock.Advance(TimeSpan.FromSeconds(5));
        Assert.Contains("has expired", (await validator.ValidateAsync(token)).Refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cache_is_bounded()
    {
        var cache = new TokenCache(_clock);
        string[] tokens = [.. "abcdefghij".Select(letter => new string(letter, TokenCache.CharactersMax / 4))];
        Array.ForEach(tokens, token => cache.Add(token, new("alice")));

        Assert.InRange(tokens.Count(token => cache.Find(token) is not null), 1, 4);
    }

    [Fact]
    public async Task A_new_key_works_at_once_and_a_withdrawn_one_ends()
    {
        using var next = new TokenIssuer();
        var (validator, old) = (Validator(), _issuer.Issue());
        Assert.NotNull((await validator.ValidateAsync(old)).User);

        _published = Task.FromResult(next.Keys);
        Assert.NotNull((await validator.ValidateAsync(next.Issue())).User);
        _clock.Advance(TokenCache.AgeMax);
        Assert.Null((await validator.ValidateAsync(old)).User);
    }

    [Fact]
    public async Task Known_keys_serve_while_the_issuer_hangs_or_fails_and_are_replaced_when_it_returns()
    {
        using var next = new TokenIssuer();
        var (validator, hanging) = (Validator(), new TaskCompletionSource<string>());
        _published = hanging.Task;
        var unknown = validator.ValidateAsync(next.Issue());
        Assert.True(await IsValidAsync(1));
        hanging.SetException(new TimeoutException());
        Assert.Null((await unknown).User);

        _clock.Advance(TimeSpan.FromDays(1));
        Assert.True(await IsValidAsync(2));

        _published = Task.FromResult(next.Keys);
        _clock.Advance(TimeSpan.FromSeconds(10));
        Assert.False(await IsValidAsync(3));

        async Task<bool> IsValidAsync(int id) =>
            (await validator.ValidateAsync(_issuer.Issue($"'jti': '{id}'")).AsTask().WaitAsync(TimeLimit)).User is not null;
    }

    [Fact]
    public async Task Old_keys_wait_one_second_for_their_replacement()
    {
        var validator = Validator();
        _published = new TaskCompletionSource<string>().Task;
        _clock.Advance(TimeSpan.FromHours(1));

        var verdict = validator.ValidateAsync(_issuer.Issue()).AsTask();
        Assert.False(verdict.IsCompleted);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull((await verdict.WaitAsync(TimeLimit)).User);
    }

    [Fact]
    public async Task The_issuer_may_start_after_the_node()
    {
        _published = Task.FromException<string>(new HttpRequestException());
        var validator = Validator();
        _published = Task.FromResult(_issuer.Keys);

        Assert.NotNull((await validator.ValidateAsync(_issuer.Issue())).User);
    }

    [Fact]
    public async Task A_node_that_restarts_while_the_issuer_is_down_uses_its_stored_keys_unless_they_are_damaged_or_from_another_URL()
    {
        using var folder = new TemporaryFolder();
        var (token, path) = (_issuer.Issue(), Path.Combine(folder.Path, TokenKeysFile.Name));
        Assert.True(await IsValidAfterRestartAsync());

        _published = Task.FromException<string>(new HttpRequestException());
        Assert.True(await IsValidAfterRestartAsync());
        Assert.False(await IsValidAfterRestartAsync("https://other.example"));

        var whole = await File.ReadAllBytesAsync(path);
        foreach (var at in Enumerable.Range(0, whole.Length))
        {
            await File.WriteAllBytesAsync(path, at % 2 == 0 ? whole[..at] : [.. whole[..at], (byte)(whole[at] ^ 1), .. whole[(at + 1)..]]);
            Assert.False(await IsValidAfterRestartAsync());
        }

        async Task<bool> IsValidAfterRestartAsync(string url = TokenIssuer.Name)
        {
            var file = new TokenKeysFile(new DiskFiles(isDurable: false), folder.Path, new Uri(url), Assert.Fail);
            return (await Validator(file: file).ValidateAsync(token)).User is not null;
        }
    }

    public void Dispose() => _issuer.Dispose();

    private TokenValidator Validator(string? groupsClaim = null, TokenKeysFile? file = null, string audience = TokenIssuer.Audience)
    {
        var settings = new TokenSettings(new Uri(TokenIssuer.Name), TokenIssuer.Name, audience, "sub")
        {
            GroupsClaim = groupsClaim,
            Console = new SingleSignOnSettings("console", null, "https://console.example", ""),
        };
        var validator = new TokenValidator(settings, new TokenKeys(() => _published, _clock), _clock) { Warn = _warnings.Add };
        validator.Prepare(file);
        return validator;
    }
}
