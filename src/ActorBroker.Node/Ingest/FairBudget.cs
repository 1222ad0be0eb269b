using System.Runtime.InteropServices;

namespace ActorBroker.Node;

/// <summary>A rate that its senders share equally, whatever the sizes of their requests. What one leaves, the others get.</summary>
/// <remarks>Thread-safe. Spending creates a debt, and the rate repays all debts at the same speed, as in generalized processor sharing.
/// Only senders with a debt take memory.</remarks>
/// <param name="perSecond">Above 0. One second of it is the burst, of which each sender with a debt has an equal part.</param>
internal sealed class FairBudget(double perSecond, TimeProvider clock)
{
    /// <summary>Each new address could borrow a whole request, so a crowd gets only this many seconds of the rate in advance.</summary>
    private const int CrowdDebtSeconds = 16, CrowdSendersMin = 4;

    /// <summary>Caps a sender's debt. Only a misconfigured limit causes more.</summary>
    private const int DebtSecondsMax = 600;

    private readonly Lock _lock = new();

    /// <summary>The value of <see cref="_repaid"/> at which each debt ends. The queue has an earlier one if the debt has grown.</summary>
    private readonly Dictionary<Sender, double> _ends = [];
    private readonly PriorityQueue<Sender, double> _byEnd = new();

    /// <summary>How much of each debt has been repaid since there was none.</summary>
    private double _repaid;
    private double _totalDebt;
    private long _repaidAt = clock.GetTimestamp();

    /// <returns>About how long the sender must wait before it may spend the amount, or zero.</returns>
    public TimeSpan WaitOf(Sender sender, double amount)
    {
        lock (_lock)
        {
            Repay();
            var debt = _ends.GetValueOrDefault(sender, _repaid) - _repaid;
            var others = _ends.Count - (debt > 0 ? 1 : 0);
            var seconds = (debt * (others + 1) / perSecond) - 1;

            // A crowd still leaves room for the requests that are smaller than an equal part of what it may borrow.
            var crowdSeconds = (_totalDebt / perSecond) - CrowdDebtSeconds;
            var isCrowdedOut = others >= CrowdSendersMin && amount * others > CrowdDebtSeconds * perSecond;
            return TimeSpan.FromSeconds(Math.Clamp(isCrowdedOut ? Math.Max(seconds, crowdSeconds) : seconds, 0, DebtSecondsMax));
        }
    }

    /// <param name="amount">Above 0.</param>
    public void Spend(Sender sender, double amount)
    {
        lock (_lock)
        {
            Repay();
            ref var end = ref CollectionsMarshal.GetValueRefOrAddDefault(_ends, sender, out var hasDebt);
            var before = hasDebt ? end : _repaid;
            end = Math.Min(before + amount, _repaid + (DebtSecondsMax * perSecond));
            _totalDebt += end - before;
            if (!hasDebt) _byEnd.Enqueue(sender, end);
        }
    }

    private void Repay()
    {
        var now = clock.GetTimestamp();
        var credit = (now - _repaidAt) * perSecond / clock.TimestampFrequency;
        (_repaidAt, _totalDebt) = (now, _totalDebt - credit);
        while (_byEnd.TryPeek(out var sender, out var end))
        {
            var needed = (end - _repaid) * _byEnd.Count;
            if (needed > credit)
            {
                _repaid += credit / _byEnd.Count;
                return;
            }

            (credit, _repaid) = (credit - needed, end);
            if (_ends[sender] > end)
            {
                _byEnd.DequeueEnqueue(sender, _ends[sender]);
            }
            else
            {
                _ends.Remove(_byEnd.Dequeue());
            }
        }

        (_repaid, _totalDebt) = (0, 0);
    }
}
