using System.Collections.Immutable;
using System.Text;
using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Fuzz.Targets;

/// <summary>SASL exchanges for each mechanism. None may authenticate without the password.</summary>
internal sealed class SaslTarget : FuzzTarget
{
    private const char Next = '\n';
    // No password has this hash.
    private static readonly ScramCredential Known = ScramCredential.FromSalted(
        ScramMechanism.Sha256, new byte[32], [1, 2, 3, 4], Scram.IterationsMin);

    private readonly SaslMechanisms _authenticator = new(
        new AuthenticationSettings(
            ImmutableDictionary<string, ScramCredential>.Empty, new TokenSettings(new Uri("https://x/keys"), "x", "y", "sub")),
        user => user == "alice" ? [Known] : [],
        count => new byte[count],
        _ => Task.FromResult("""{"keys":[]}"""),
        TimeProvider.System);

    public override string Name => "logins";

    public override int Weight => 2;

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
    [
        new("PLAIN", "\0alice\0secret"u8.ToArray()),
        new("SCRAM-SHA-256", Encoding.UTF8.GetBytes(
            $"n,,n=alice,r=abc{Next}c=biws,r=abcAAAAAAAAAAAAAAAAAAAAAAAA,p=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=")),
        new("SCRAM-SHA-512",
            Encoding.UTF8.GetBytes($"y,a=alice,n=alice,r=abc{Next}c=eSxhPWFsaWNlLA==,r=abcAAAAAAAAAAAAAAAAAAAAAAAA,p=AAAA")),
        new("OAUTHBEARER",
            ("n,,\u0001auth=Bearer eyJhbGciOiJSUzI1NiJ9."u8
                + "eyJzdWIiOiJhbGljZSIsImlzcyI6IngiLCJhdWQiOiJ5IiwiZXhwIjo0MTAyNDQ0ODAwfQ.AAAA\u0001\u0001"u8).ToArray()),
    ];

    public override IReadOnlyList<byte[]> Words { get; } =
        [.. new[] { "n=", "r=", "a=", "p=", "=2C", "=3D", ",", "\0", "\u0001", "auth=Bearer ", "eyJhbGciOiJub25lIn0." }.Select(
            Encoding.UTF8.GetBytes)];

    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => (200L * inputBytes) + (256 * 1024);

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var exchange = _authenticator.Begin(seed.Name);
        var rest = input.AsMemory();
        while (true)
        {
            var end = rest.Span.IndexOf((byte)Next);
            var step = exchange.EvaluateAsync(end < 0 ? rest : rest[..end]).AsTask();
            if (!step.IsCompleted)
            {
                throw new FuzzFailure("the step did not complete synchronously, although all keys are available");
            }

            if (step.Result.User is { } user)
            {
                throw new FuzzFailure($"{user} was authenticated without a password");
            }

            if (end < 0 || step.Result.Refusal is not null)
            {
                return;
            }

            rest = rest[(end + 1)..];
        }
    }
}
