using System.Buffers;
using System.Text;

namespace ActorBroker.Client.Tests.Serialization;

/// <summary>The default JSON options read what other programs write, and drop no public member.</summary>
public sealed class JsonCasingTests
{
    [Theory]
    [InlineData("""{"customer":"ann","total":20}""")]
    [InlineData("""{"Customer":"ann","Total":20}""")]
    [InlineData("""{"CUSTOMER":"ann","total":"20"}""")]
    public void Names_are_read_in_any_case(string json) => Assert.Equal(new Order("ann", 20), Read<Order>(json));

    [Fact]
    public void Tuples_and_hidden_setters_round_trip()
    {
        Assert.Equal(("ann", 20), Read<(string, int)>(Write(("ann", 20))));
        Assert.Equal(7, Read<Account>("""{"balance":7}""").Balance);
    }

    [Fact]
    public void Names_that_differ_only_in_case_are_still_read() =>
        Assert.Equal(new Tick { Kind = "trade", Time = 5 }, Read<Tick>("""{"e":"trade","E":5}"""));

    [Fact]
    public void Public_properties_and_fields_are_written()
    {
        Assert.Equal("""{"Customer":"ann","Total":20}""", Write(new Order("ann", 20)));
        Assert.Equal("""{"Balance":0,"Note":"new"}""", Write(new Account { Note = "new" }));
    }

    [Fact]
    public void A_field_that_differs_from_a_property_only_in_case_round_trips()
    {
        var read = Read<Quote>(Write(new Quote { Price = 1, price = 2 }));

        Assert.Equal((1, 2), (read.Price, read.price));
    }

    [Fact]
    public void A_subclass_whose_members_would_be_dropped_is_refused()
    {
        Assert.Matches(
            "Number of Card.*JsonDerivedType", Assert.Throws<RecordFormatException>(() => Write<Payment>(new Card(1, "4242"))).Message);
        Assert.Throws<RecordFormatException>(() => Write<Payment[]>([new Payment(1), new Card(1, "4242")]));
        Assert.Throws<RecordFormatException>(() => Write<IPaid>(new Card(1, "4242")));
        Assert.Equal("""{"Cents":1}""", Write<Payment>(new Cash(1)));
        Assert.Equal("""{"Cents":1}""", Write<IPaid>(new Cash(1)));
    }

    private static T Read<T>(string json) => Deserializers.Json<T>().Deserialize(Encoding.UTF8.GetBytes(json));

    private static string Write<T>(T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Serializers.Json<T>().Serialize(value, bytes);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private sealed record Order(string Customer, decimal Total);

    private interface IPaid
    {
        int Cents { get; }
    }

    private record Payment(int Cents) : IPaid;

    private sealed record Card(int Cents, string Number) : Payment(Cents);

    private sealed record Cash(int Cents) : Payment(Cents)
    {
        [System.Text.Json.Serialization.JsonIgnore]
        public string Drawer { get; init; } = "";
    }

    private sealed class Quote
    {
        public int price;

        public int Price { get; init; }
    }

    private sealed record Tick
    {
        [System.Text.Json.Serialization.JsonPropertyName("e")]
        public string Kind { get; init; } = "";

        [System.Text.Json.Serialization.JsonPropertyName("E")]
        public long Time { get; init; }
    }

    private sealed class Account
    {
        public string? Note;

        public int Balance { get; private set; }
    }
}
