using System.Runtime.CompilerServices;

namespace ActorBroker.Registry.Validation;

/// <summary>Bounds the work for one key or value at a time. A few bytes can declare unlimited empty items, and a small JSON Schema can
/// combine its parts in exponentially many ways.</summary>
/// <remarks>One thread at a time.</remarks>
/// <param name="timeLimit">For each key or value.</param>
/// <param name="isFirstAttempt">The data will get more time if it needs it, so a slow pattern is given up at once.</param>
internal sealed class ValidationBudget(TimeProvider clock, TimeSpan timeLimit, bool isFirstAttempt)
{
    /// <summary>How deep data may nest. Protobuf's libraries have the same limit.</summary>
    public const int DepthMax = 100;

    /// <summary>A key or value that takes longer is invalid.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(2);

    private const int StepsMin = 1_000_000, StepsPerByte = 32, StepsPerClockReading = 4096;
    private long _stepsMax, _steps, _checkAt;
    private long? _startedAt;

    public bool IsFirstAttempt => isFirstAttempt;

    public static Mismatch TooDeep() => new($"more than {DepthMax} levels of nesting", $"at most {DepthMax}");

    public void Begin(int bytes) =>
        (_stepsMax, _steps, _checkAt, _startedAt) = (StepsMin + ((long)StepsPerByte * bytes), 0, StepsPerClockReading, null);

    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Spend(int steps = 1)
    {
        if ((_steps += steps) >= _checkAt) CheckLimits();
    }

    /// <summary>The time counts from the first call, so that most records need no clock reading.</summary>
    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    public void CheckLimits()
    {
        _checkAt = _steps + StepsPerClockReading;
        if (_steps > _stepsMax) throw new ValidationLimitException($"validating it takes more than {_stepsMax} steps", isTime: false);
        if (_startedAt is not { } startedAt) _startedAt = clock.GetTimestamp();
        else if (clock.GetElapsedTime(startedAt) > timeLimit) throw TimedOut();
    }

    public ValidationLimitException TimedOut() => new($"validating it takes more than {timeLimit.TotalMilliseconds} ms", isTime: true);
}

/// <summary>Validating a key or value costs too much.</summary>
internal sealed class ValidationLimitException(string message, bool isTime) : Exception(message)
{
    /// <summary>The limit that was reached is that of time, so another attempt may succeed.</summary>
    public bool IsTime => isTime;
}
