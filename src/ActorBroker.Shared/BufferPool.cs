using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker;

/// <summary>The source of all pooled arrays: the runtime's pools, which tests and simulations wrap in <see cref="BufferChecks"/>.</summary>
internal static class BufferPool<T>
{
#pragma warning disable RS0030 // the one place that reaches the runtime's pools
    public static ArrayPool<T> Shared => BufferChecks.AreOn ? CheckedPool.OfShared : ArrayPool<T>.Shared;

    /// <inheritdoc cref="ArrayPool{T}.Create(int, int)"/>
    public static ArrayPool<T> Create(int maxArrayLength, int maxArraysPerBucket)
    {
        var pool = ArrayPool<T>.Create(maxArrayLength, maxArraysPerBucket);
        return BufferChecks.AreOn ? new CheckedPool(pool) : pool;
    }

    private sealed class CheckedPool(ArrayPool<T> pool) : ArrayPool<T>
    {
        public static readonly CheckedPool OfShared = new(Shared);
#pragma warning restore RS0030

        public override T[] Rent(int minimumLength)
        {
            var array = pool.Rent(minimumLength);
            BufferChecks.OnRented(BytesOf(array));
            return array;
        }

        public override void Return(T[] array, bool clearArray = false)
        {
            BufferChecks.OnReleased(BytesOf(array));
            pool.Return(array, clearArray || RuntimeHelpers.IsReferenceOrContainsReferences<T>());
        }

        /// <summary>Empty for an array with references, which can only be cleared.</summary>
        private static Span<byte> BytesOf(T[] array) => RuntimeHelpers.IsReferenceOrContainsReferences<T>()
            ? []
            : MemoryMarshal.CreateSpan(ref MemoryMarshal.GetArrayDataReference((Array)array), checked(array.Length * Unsafe.SizeOf<T>()));
    }
}

/// <summary>Makes ownership bugs fail every time: a released buffer is overwritten, and a second release throws.</summary>
/// <remarks>A buffer's state is in its own first bytes, so the checks need no table of buffers.</remarks>
internal static class BufferChecks
{
    public static readonly bool AreOn = Environment.GetEnvironmentVariable("ACTORBROKER_CHECK_BUFFERS") == "1";

    /// <summary>As a length it is negative, and as a varint it never ends.</summary>
    private const byte Garbage = 0xDB;

    /// <summary>As long as the smallest pooled array.</summary>
    private static ReadOnlySpan<byte> ReleasedMark => "\u06DBwas released\u06DB"u8;

    public static void OnRented(Span<byte> buffer) => Overwrite(buffer[..Math.Min(buffer.Length, ReleasedMark.Length)]);

    /// <exception cref="InvariantException">The buffer is already released.</exception>
    public static void OnReleased(Span<byte> buffer)
    {
        Check.That(!buffer.StartsWith(ReleasedMark), "a pooled buffer is released only once");
        Overwrite(buffer);
        ReleasedMark.TryCopyTo(buffer);
    }

    public static void Overwrite(Span<byte> buffer)
    {
        if (AreOn) buffer.Fill(Garbage);
    }
}
