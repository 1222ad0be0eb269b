using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Simulation.Model;

internal enum Shape
{
    Small,

    /// <summary>Hundreds of small records at once.</summary>
    Many,

    /// <summary>Keys and values without a byte.</summary>
    Empty,
    Keyless,
    Tombstone,
    Binary,
    Headers,

    /// <summary>Dated 30 days back.</summary>
    Old,
    Delayed,

    /// <summary>Nine tenths of <c>max.message.bytes</c>.</summary>
    Large,

    /// <summary>A batch of exactly <c>max.message.bytes</c>.</summary>
    Limit,
    Oversized,
}

/// <summary>Makes records whose content is unique in the run. Their values are JSON objects unless the shape says otherwise.</summary>
internal sealed class RecordShapes(int seed)
{
    private const int Keys = 5;

    private readonly Random _random = new(seed);
    private int _count;
    private bool _hasMadeBare;

    public static int UsualCount(Shape shape) => shape switch { Shape.Many => 200, >= Shape.Large => 1, _ => 3 };

    public RecordContent Next(Shape shape, int batchBytesMax)
    {
        var (key, value) = (Bytes($"k{++_count % Keys}"), Bytes($$"""{"n":{{_count}}}"""));
        RecordHeader[] id = [new("id", Bytes($"{_count}"))];
        return shape switch
        {
            Shape.Empty => new([], [], Interlocked.Exchange(ref _hasMadeBare, true) ? id : []),
            Shape.Keyless => new(null, value, []),
            Shape.Tombstone => new(key, null, id),
            Shape.Binary => new([0, 0xFF, .. Noise(300)], [0xFF, 0, .. Noise(2000)], []),
            Shape.Headers => new(key, value, [new("", []), new("ü", null), .. Enumerable.Repeat(new RecordHeader("a", Noise(9)), 130)]),
            Shape.Delayed => new(key, value, [new(DeliveryHeaders.After, Bytes("1s"))]),
            Shape.Large => Sized(key, batchBytesMax / 10 * 9),
            Shape.Limit => Sized(key, batchBytesMax),
            Shape.Oversized => Sized(key, batchBytesMax + 1),
            _ => new(key, value, []),
        };
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private byte[] Noise(int length) => _random.GetItems("0123456789abcdefghijklmnopqrstuv"u8, length);

    private RecordContent Sized(byte[] key, int batchBytes)
    {
        var batch = new BatchWriter();
        batch.Add(0, key, new byte[batchBytes - BatchView.HeaderBytes]);
        var value = Noise(batchBytes - BatchView.HeaderBytes - (batch.SizeInBytes - batchBytes));
        "{\"n\":\""u8.CopyTo(value);
        "\"}"u8.CopyTo(value.AsSpan(^2));
        return new(key, value, []);
    }
}
