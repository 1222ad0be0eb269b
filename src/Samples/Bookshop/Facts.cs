using System.Text.Json.Serialization;

namespace ActorBroker.Samples.Bookshop;

/// <summary>A row of the table <c>orders</c>.</summary>
/// <param name="Visit">The web site visit during which the order was placed.</param>
/// <param name="Country">The country of the payment card.</param>
public sealed record Order(
    [property: JsonPropertyName("id")] int Id,
    [property: JsonPropertyName("visit")] string Visit,
    [property: JsonPropertyName("title")] string Title,
    [property: JsonPropertyName("country")] string Country,
    [property: JsonPropertyName("total")] decimal Total);

/// <summary>The event that the web site sends when a visit starts. The record's key is the visit.</summary>
public sealed record Authentication(string Country);

/// <summary>The running total of one country in one minute.</summary>
public sealed record Sales(string Country, DateTimeOffset Minute, decimal Total);

/// <summary>A suspicious order that needs manual review.</summary>
public sealed record Alarm(int Order, string Reason);

/// <summary>A number that a server has measured.</summary>
public sealed record Metric(string Name, int Order, int Value);

/// <summary>The names of the shop's topics, and of its group.</summary>
public static class Names
{
    public const string Orders = "shop.public.orders";
    public const string Authentications = "logins";
    public const string Metrics = "metrics";
    public const string Sales = "sales";
    public const string Alarms = "alarms";
    public const string Parcels = "parcels";
    public const string Shipping = "shipping";
    public const string DeadLetters = "shipping.dead-letters";
}
