using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Limits;
using ActorBroker.Security.Access;
using LimitsByKey = System.Collections.Immutable.ImmutableDictionary<string, double>;

namespace ActorBroker.Sessions;

/// <summary>What the client of one connection may do, by its user, its id and its address, and how long it must wait when it has done more (KIP-13, KIP-124, KIP-219).</summary>
/// <remarks>Owner: the session's actor. What is spent is shared with the client's other connections to this node (<see cref="NodeLimits.Budgets"/>).
/// While the cluster has no quotas, all this is a comparison a request.</remarks>
/// <param name="wake">Tells the session <see cref="PauseOver"/> after so long, and not what it was told to tell before.</param>
/// <param name="log">Is told why the client waits.</param>
internal sealed class SessionQuotas(NodeServices node, string address, Action<TimeSpan> wake, ClientLog? log = null)
{
    /// <summary>A connection waits no longer for its place among those of its address: clients wait 5 s and more for the first answer. So nobody is locked out, also
    /// not who wants to change the quota.</summary>
    public static readonly TimeSpan ArrivalMax = TimeSpan.FromSeconds(3);

    /// <summary>Who pauses for longer looks so often whether the quotas are still the same.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromSeconds(5);

    private ImmutableDictionary<QuotaEntity, LimitsByKey> _known = ImmutableDictionary<QuotaEntity, LimitsByKey>.Empty;
    private string? _clientId;
    private string _user = ClientRights.Anonymous;
    private (QuotaEntity Client, LimitsByKey Limits)[] _own = [];
    private bool _hasCome;
    private bool _hasProduced;
    private bool _limitsTime;
    private TimeSpan _pausedUntil;
    private TimeSpan _toldUntil;

    /// <summary>The session takes no further request. One that has begun to come is let in, so that it fills no memory meanwhile.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Not even the request that has begun to come is let in before the pause is over.</summary>
    public bool IsHeldBack { get; private set; }

    /// <summary>A request has begun to come. The connection's first one waits while connections of its address come too fast; the first one with records waits
    /// while its client is in debt, which nobody escapes by a new connection.</summary>
    /// <returns>Whether it must wait.</returns>
    public bool HoldBack(ApiKey request)
    {
        var (wait, limit) = (TimeSpan.Zero, QuotaKey.ConnectionCreationRate);
        if (!_hasCome)
        {
            _hasCome = true;
            Meet(null, _user);
            var place = DebtOf(QuotaKey.ConnectionCreationRate);
            wait = place < ArrivalMax ? place : ArrivalMax;
            Spend(QuotaKey.ConnectionCreationRate, place < ArrivalMax ? 1 : 0);
        }
        else if (request == ApiKey.Produce && !_hasProduced)
        {
            _hasProduced = true;
            (wait, limit) = (DebtOf(QuotaKey.ProducerByteRate), QuotaKey.ProducerByteRate);
        }

        IsHeldBack |= Pause(wait, limit) > 0;
        return IsHeldBack;
    }

    /// <summary>A client has asked for something.</summary>
    public void Meet(string? clientId, string user)
    {
        var quotas = node.Metadata.Current.Quotas;
        if (!ReferenceEquals(quotas, _known) || (!quotas.IsEmpty && (clientId != _clientId || user != _user)))
        {
            (_known, _clientId, _user) = (quotas, clientId, user);
            _own = QuotaPrecedence.Resolve(quotas, user, clientId ?? "", address);
            _limitsTime = Array.Exists(_own, static quota => quota.Limits.ContainsKey(QuotaKey.RequestPercentage));
        }
    }

    /// <returns>For <see cref="EndWork"/>.</returns>
    public long BeginWork() => _limitsTime ? node.Clock.GetTimestamp() : 0;

    public void EndWork(long began)
    {
        if (began != 0)
        {
            Spend(QuotaKey.RequestPercentage, node.Clock.GetElapsedTime(began).TotalSeconds * 100);
        }
    }

    /// <param name="limit">One of <see cref="QuotaKey"/>, in its unit, for a second.</param>
    public void Spend(string limit, double amount)
    {
        foreach (var (client, limits) in _own)
        {
            if (limits.TryGetValue(limit, out var perSecond))
            {
                var now = node.Now();
                BudgetOf(client, limit, perSecond, now).Spend(amount, now);
            }
        }
    }

    /// <summary>How long it takes until the client may do more of this.</summary>
    public TimeSpan DebtOf(string limit)
    {
        var longest = TimeSpan.Zero;
        foreach (var (client, limits) in _own)
        {
            if (limits.TryGetValue(limit, out var perSecond))
            {
                var now = node.Now();
                var debt = BudgetOf(client, limit, perSecond, now).DebtAt(now);
                longest = debt > longest ? debt : longest;
            }
        }

        return longest;
    }

    /// <summary>As much of it as the client may have at once.</summary>
    public int BurstOf(string limit, int max)
    {
        foreach (var (_, limits) in _own)
        {
            if (limits.TryGetValue(limit, out var perSecond))
            {
                max = (int)Math.Clamp(perSecond * RateBudget.Saved.TotalSeconds, 1, max);
            }
        }

        return max;
    }

    /// <summary>Has the session pause until the client's debt is paid, if it has one after such a request.</summary>
    /// <returns>Milliseconds from now on; 0: it need not.</returns>
    public int Pause(ApiKey request)
    {
        if (_own.Length == 0)
        {
            return 0;
        }

        var (rate, debt) = request switch
        {
            ApiKey.Produce => (QuotaKey.ProducerByteRate, DebtOf(QuotaKey.ProducerByteRate)),
            ApiKey.Fetch or ApiKey.ShareFetch => (QuotaKey.ConsumerByteRate, DebtOf(QuotaKey.ConsumerByteRate)),
            _ when MutationQuota.Covers(request) => (QuotaKey.ControllerMutationRate, DebtOf(QuotaKey.ControllerMutationRate) - MutationQuota.Burst),
            _ => (QuotaKey.RequestPercentage, TimeSpan.Zero),
        };
        var time = DebtOf(QuotaKey.RequestPercentage);
        return time > debt ? Pause(time, QuotaKey.RequestPercentage) : Pause(debt, rate);
    }

    /// <summary>The time that was given to <c>wake</c> is over.</summary>
    /// <returns>False: the session has to pause on.</returns>
    public bool EndPause()
    {
        var left = _pausedUntil - node.Now();
        if (left > TimeSpan.Zero && ReferenceEquals(node.Metadata.Current.Quotas, _known))
        {
            WakeAfter(left);
            return false;
        }

        _pausedUntil = TimeSpan.Zero;
        IsPaused = IsHeldBack = false;
        return true;
    }

    /// <param name="limit">That the debt is of.</param>
    private int Pause(TimeSpan debt, string limit)
    {
        if (debt <= TimeSpan.Zero)
        {
            return 0;    // before each request, which is spared a look at the clock
        }

        var pause = TimeSpan.FromMilliseconds(Math.Ceiling(debt.TotalMilliseconds));
        var now = node.Now();
        if (now + pause > _pausedUntil)
        {
            node.Limits.CountPause(now + pause - (IsPaused ? _pausedUntil : now));
            (IsPaused, _pausedUntil) = (true, now + pause);
            WakeAfter(pause);
            Tell(pause, limit, now);
        }

        return (int)pause.TotalMilliseconds;
    }

    /// <summary>Once a minute: a client that is throttled pauses after each request.</summary>
    private void Tell(TimeSpan pause, string limit, TimeSpan now)
    {
        if (now >= _toldUntil && node.Events is not null)
        {
            _toldUntil = now + TimeSpan.FromMinutes(1);
            log?.TellThrottled(pause, Exceeded(limit, now));
        }
    }

    private string Exceeded(string limit, TimeSpan now)
    {
        var (client, limits) = _own.Where(quota => quota.Limits.ContainsKey(limit)).MaxBy(quota => BudgetOf(quota.Client, limit, quota.Limits[limit], now).DebtAt(now));
        return string.Create(CultureInfo.InvariantCulture, $"{limit} = {limits[limit]} of {client}");
    }

    private void WakeAfter(TimeSpan pause) => wake(pause < LookPause ? pause : LookPause);

    private RateBudget BudgetOf(QuotaEntity client, string limit, double perSecond, TimeSpan now) =>
        node.Limits.Budgets.Of(new BudgetName(client.Type, client.Name, limit, perSecond, client.ClientName), now);
}

/// <summary>Told to a session whose client may go on.</summary>
internal sealed record PauseOver;
