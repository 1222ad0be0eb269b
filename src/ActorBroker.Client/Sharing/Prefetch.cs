using Akka.Actor;

namespace ActorBroker.Client.Sharing;

/// <summary>Decides when a share consumer fetches, from how many records wait for the application.</summary>
/// <remarks>It fetches once half of the last response is used, so that a request carries many records and acknowledgements. Readers call
/// <see cref="OnReading"/> and <see cref="OnReadAbandoned"/> from any thread; the rest belongs to the consumer's actor.</remarks>
internal sealed class Prefetch : IShareMessage
{
    /// <summary>
    /// The delivery count from which a record is suspected of crashing its consumers. The broker may then deliver it alone. Prefetching
    /// would put it in memory together with other records again, and each crash would bring those other records closer to the
    /// delivery limit too.
    /// </summary>
    public const int SuspectDelivery = 3;

    /// <summary>An application that needs its next fetch within this time can use a larger one.</summary>
    private static readonly TimeSpan QuickInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Prefetched records minus waiting readers.</summary>
    private int _balance;
    private volatile int _lowWater;
    private int _suspectsHeld;
    private bool _wasLastSuspect;
    private TimeSpan _fetchedAt;

    /// <summary>The most records for one fetch. It is unlimited until records have waited too long, and then grows again from 1.</summary>
    public int FetchMax { get; private set; } = int.MaxValue;

    public bool WantsRecords => Volatile.Read(ref _balance) <= (IsOnDemand ? -1 : _lowWater);

    /// <summary>The application has work, so acknowledgements can wait for the next fetch.</summary>
    public bool MayLinger => !IsOnDemand && Volatile.Read(ref _balance) > 0;

    private bool IsOnDemand => _wasLastSuspect || _suspectsHeld > 0;

    /// <summary>A reader wants one record. Notifies the actor if that can change whether it fetches.</summary>
    public void OnReading(IActorRef consumerActor)
    {
        var balance = Interlocked.Decrement(ref _balance);
        if (balance is 0 or -1 || balance == _lowWater)
        {
            consumerActor.Tell(this, ActorRefs.NoSender);
        }
    }

    public void OnReadAbandoned() => Interlocked.Increment(ref _balance);

    /// <summary>A prefetched record was released, because the application did not ask for it in time.</summary>
    public void OnStale()
    {
        Interlocked.Decrement(ref _balance);
        (FetchMax, _lowWater) = (1, -1);
    }

    /// <param name="records">The number of the response's records that were passed to the application.</param>
    /// <param name="suspects">The number of the response's locks in partitions where an acquired record has reached
    /// <c>SuspectDelivery</c>.</param>
    public void OnFetched(int records, int suspects, TimeSpan now)
    {
        _suspectsHeld += suspects;
        if (records > 0)
        {
            FetchMax = now - _fetchedAt < QuickInterval ? (int)Math.Min(int.MaxValue, 2L * FetchMax) : FetchMax;
            (_lowWater, _wasLastSuspect, _fetchedAt) = (FetchMax == 1 ? -1 : records / 2, suspects > 0, now);
            Interlocked.Add(ref _balance, records);
        }
    }

    public void OnAcknowledged(RecordLock held) => _suspectsHeld -= held.Acquisition.IsSuspect ? 1 : 0;
}
