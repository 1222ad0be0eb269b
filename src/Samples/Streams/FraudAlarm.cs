using ActorBroker.Streams;

namespace ActorBroker.Samples.Streams;

/// <summary>Raises an alarm when a card is used in one country within ten minutes of its owner's login from another.</summary>
public static class FraudAlarm
{
    public static Topology Build()
    {
        var topology = new Topology("fraud-alarm");
        var authentications = topology.Stream<string, Authentication>("logins");
        return topology.Stream<string, Payment>("payments")
            .Join(
                "payments-and-logins", authentications, Within.Of(TimeSpan.FromMinutes(10)),
                (payment, authentication) => (Payment: payment, Login: authentication))
            .Where(both => both.Value.Payment.Country != both.Value.Login.Country)
            .Select(
                both => new Alarm(
                    both.Key, both.Value.Payment.Amount,
                    $"paid in {both.Value.Payment.Country}, logged in from {both.Value.Login.Country}"))
            .To("alarms");
    }

    internal static IEnumerable<(string Topic, string Key, object Value)> Events(Random random)
    {
        var (owner, home) = ($"owner-{random.Next(50)}", "Iceland");
        yield return ("logins", owner, new Authentication(home));
        yield return ("payments", owner, new Payment(random.Next(20) == 0 ? "Chile" : home, random.Next(1, 500)));
    }
}

/// <summary>The record's key is the owner of an account.</summary>
public sealed record Authentication(string Country);

/// <inheritdoc cref="Authentication"/>
public sealed record Payment(string Country, decimal Amount);

/// <summary>A suspicious payment that needs manual review.</summary>
public sealed record Alarm(string Owner, decimal Amount, string Reason);
