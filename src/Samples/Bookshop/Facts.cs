using System.Text.Json.Serialization;

namespace ActorBroker.Samples.Bookshop;

/// <summary>A row of the table <c>orders</c>.</summary>
/// <param name="Visit">To the web site, in which it was placed.</param>
/// <param name="Country">Where the card that has paid is from.</param>
public sealed record Order(
    [property: JsonPropertyName("id")] int Id,
    [property: JsonPropertyName("visit")] string Visit,
    [property: JsonPropertyName("title")] string Title,
    [property: JsonPropertyName("country")] string Country,
    [property: JsonPropertyName("total")] decimal Total);

/// <summary>What the web site tells when a visit begins. The record's key is the visit.</summary>
public sealed record Login(string Country);

/// <summary>Of one country in one minute, so far.</summary>
public sealed record Sales(string Country, DateTimeOffset Minute, decimal Total);

/// <summary>An order for a person to look at.</summary>
public sealed record Alarm(int Order, string Reason);

/// <summary>A number that a server has measured.</summary>
public sealed record Metric(string Name, int Order, int Value);

/// <summary>The names of the shop's topics, and of its group.</summary>
public static class Names
{
    public const string Orders = "shop.public.orders";
    public const string Logins = "logins";
    public const string Metrics = "metrics";
    public const string Sales = "sales";
    public const string Alarms = "alarms";
    public const string Parcels = "parcels";
    public const string Shipping = "shipping";
    public const string DeadLetters = "shipping.dead-letters";
}
