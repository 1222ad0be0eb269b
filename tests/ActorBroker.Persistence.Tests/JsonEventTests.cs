using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Hosting;

namespace ActorBroker.Persistence.Tests;

[Collection(BrokerFixture.Name)]
public sealed class JsonEventTests(BrokerFixture broker)
{
    private interface IWay;

    [JsonConverter(typeof(As<IItem, Sku>))]
    private interface IItem;

    [Fact]
    public async Task An_event_that_would_not_be_recovered_is_rejected_with_its_member_and_a_remedy()
    {
        (object Event, string Expected)[] cases =
        [
            (new Order { Payment = new Card(1, "4242") }, @"JsonDerivedType.*\$\.Payment"),
            (new Order { Way = new Road() }, @"JsonDerivedType.*\$\.Way"),
            (new Order { Labels = FrozenSet.Create("gift") }, @"\$\.Labels.*concrete"),
            (new Order { Extras = new() { ["note"] = "text" } }, @"declare its type.*\$\.Extras"),
            (new Order { Steps = new([1, 2]) }, @"use a list.*\$\.Steps"),
            (new Order { Total = 5 }, @"JsonConverter.*\$\.Total"),
            (new TwoConstructors(1), @"TwoConstructors.*\[JsonConstructor\]"),
            (new Renamed(1), "parameter id of Renamed.*name it"),
            (new Hidden { Cents = 1 }, "Cents of Hidden.*JsonInclude"),
            (new Counter().Add(), "_count of Counter.*JsonInclude"),
            (new Priced([new(2)]), "Cents of Scaled changes.*constructor"),
            (new Noted(new("hi")), "StringBuilder.*another type"),
            (new Order { Extras = new(StringComparer.OrdinalIgnoreCase) }, @"default comparer.*\$\.Extras"),
            (new Card(1, "\U0001F375"[..1]), @"Card.*surrogate.*\$\.Number"),
            (new Sealed().With(7), "_secret of Sealed.*JsonIgnore"),
        ];
        await using var app = await StartAsync(cases.Select(each => each.Event));
        var entity = await app.WriteAsync("a", new Order());

        await Assert.AllAsync(cases, async each =>
            Assert.Matches(each.Expected, Assert.IsType<Rejected>(await entity.PersistAsync(each.Event)).Cause.Message));

        Assert.Equal([new Order()], (await app.RecoverAsync("a")).Replayed);
    }

    [Fact]
    public async Task Events_whose_data_is_recovered_are_stored_despite_caches_converters_and_unused_members()
    {
        var cached = new Cached("tea");
        Assert.Equal(3, cached.Measure());
        object[] events =
        [
            cached,
            new Converted(new Card(1, "4242"), [new Sku("tea")]),
            new Order { Payment = new(1), Steps = new([1]), Extras = new() { ["note"] = JsonSerializer.SerializeToElement(1) } },
            new Sku("\uFFFD\U0001F375"),
            new Labelled(new HashSet<string> { "gift" }),
            new Drawn(new Circle(2), [1, 2], [3], (4, "four"), new("five", 5), Tuple.Create(6)),
        ];
        await using var app = await StartAsync(events);

        await app.WriteAsync("a", events);

        var options = Client.Deserializers.JsonOptions;
        Assert.Equal(JsonSerializer.Serialize(events, options), JsonSerializer.Serialize((await app.RecoverAsync("a")).Replayed, options));
    }

    [Fact]
    public async Task A_computed_member_may_have_another_value_after_the_recovery()
    {
        await using var app = await StartAsync([new Computed(1)]);

        await app.WriteAsync("a", new Computed(1));

        Assert.Equal([new Computed(1)], (await app.RecoverAsync("a")).Replayed);
    }

    private Task<Application> StartAsync(IEnumerable<object> events) =>
        broker.StartAsync(more: akka => akka.WithJsonEvents([.. events.Select(each => each.GetType()).Distinct()]));

    private record Payment(int Cents);

    private sealed record Card(int Cents, string Number) : Payment(Cents);

    private sealed record Road : IWay;

    private sealed record Order(
        Payment? Payment = null, IWay? Way = null, FrozenSet<string>? Labels = null, Dictionary<string, object>? Extras = null,
        Stack<int>? Steps = null, BigInteger? Total = null);

    private sealed record Labelled(IReadOnlySet<string> Labels);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record Drawn(
        Shape Shape, IReadOnlyList<int> List, ImmutableArray<int> Array, (int, string) Pair, KeyValuePair<string, int> Entry,
        Tuple<int> One);

    private sealed record Sku(string Code) : IItem;

    private sealed record Converted([property: JsonConverter(typeof(As<Payment, Card>))] Payment Payment, IItem[] Items);

    private sealed class As<T, TActual> : JsonConverter<T>
        where TActual : T
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<TActual>(ref reader, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<object?>(writer, value, options);
    }

    [method: Newtonsoft.Json.JsonConstructor]
    private sealed class TwoConstructors(int number)
    {
        public TwoConstructors(string text)
            : this(text.Length)
        {
        }

        public int Number { get; } = number;
    }

    private sealed class Renamed(int id)
    {
        public int OrderId { get; } = id;
    }

    private sealed record Priced(Scaled[] Prices);

    private sealed record Noted(System.Text.StringBuilder Text);

    private sealed class Scaled(int cents)
    {
        public int Cents { get; } = cents * 100;
    }

    private sealed record Computed(int Cents)
    {
        public int Instance => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);
    }

    private sealed class Hidden
    {
        internal int Cents { get; init; }
    }

    private sealed class Counter
    {
        private int _count;

        public int Count => _count;

        public Counter Add()
        {
            _count++;
            return this;
        }
    }

    private sealed class Sealed
    {
        private int _secret;

        public Sealed With(int secret)
        {
            _secret += secret;
            return this;
        }
    }

    private sealed class Cached(string text)
    {
        private readonly Lazy<int> _lazy = new(() => 0);
        private readonly Type _kind = typeof(Cached);
        private string? _upper;

        [JsonIgnore]
        private int? _length;

        public string Text => text;

        public string Upper => _upper ??= text.ToUpperInvariant() + _kind.Name;

        public int Measure() => _length ??= text.Length + _lazy.Value;
    }
}
