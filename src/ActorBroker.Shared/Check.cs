using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace ActorBroker;

/// <summary>Assertions that stay on in every build. A failure is a bug, and throws in the actor that detected it.</summary>
internal static class Check
{
    /// <summary>Asserts an invariant. Use it for cheap conditions only.</summary>
    /// <exception cref="InvariantException">The statement is false.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void That(
        [DoesNotReturnIf(false)] bool holds,
        [CallerArgumentExpression(nameof(holds))] string statement = "")
    {
        if (!holds)
        {
            Fail(statement);
        }
    }

    /// <summary>As <see cref="That"/>, and shows both numbers.</summary>
    /// <exception cref="InvariantException"><paramref name="value"/> is above <paramref name="limit"/>.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void AtMost(
        long value,
        long limit,
        [CallerArgumentExpression(nameof(value))] string name = "",
        [CallerArgumentExpression(nameof(limit))] string limitName = "")
    {
        if (value > limit)
        {
            Fail($"{name} ({value}) <= {limitName} ({limit})");
        }
    }

    [DoesNotReturn, StackTraceHidden]
    private static void Fail(string statement) => throw new InvariantException(statement);
}

/// <summary>A <see cref="Check"/> failed. This is a bug, never an error for callers to handle.</summary>
internal sealed class InvariantException(string statement) : Exception($"Invariant broken: {statement}");
