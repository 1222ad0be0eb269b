using System.Runtime.Serialization;
using ActorBroker.Fuzz.Running;
using ActorBroker.Messages.Door;

namespace ActorBroker.Fuzz.Targets;

/// <summary>The serialized messages of the Akka gateway.</summary>
internal sealed class GatewayMessageTarget : FuzzTarget
{
    private static readonly GatewaySerializer Serializer = new(null!);

    private static readonly IGatewayMessage[] Messages =
    [
        new Produce(
            "orders", "key", "value", 7) { Partition = 3, TimestampMs = 5, Headers = [new("name", null), new("name", "x"u8.ToArray())] },
        new Produced("orders", 3, 8, 7),
        new ProduceFailed("orders", "no leader", true, 7),
        new Read("orders", 3, Read.Latest, 1000) { WaitMax = TimeSpan.FromSeconds(1), Correlation = 9 },
        new Records("orders", 3, 5, 9, [new GatewayRecord(4, 5, null, "value"u8.ToArray(), [new("name", null)])], 9),
        new ReadFailed("orders", 3, "no leader", true, 9),
        // PassedOn wraps a request that one gateway forwards to another.
        new PassedOn(new Read("orders", 3, 4)),
    ];

    public override string Name => "door-messages";

    public override int Weight => 20;

    /// <summary>Each named by its manifest.</summary>
    public static IReadOnlyList<FuzzSeed> All { get; } =
        [.. Messages.Select(message => new FuzzSeed(Serializer.Manifest(message), Serializer.ToBinary(message)))];

    public override IReadOnlyList<FuzzSeed> Seeds => All;

    public override void Try(FuzzSeed seed, byte[] input)
    {
        try
        {
            Serializer.ToBinary(Serializer.FromBinary(input, seed.Name));
        }
        catch (SerializationException)
        {
            // Rejecting the input is allowed.
        }
    }
}
