using System.Collections.Concurrent;

namespace ActorBroker.Limits;

/// <summary>The budgets of all clients of a node. One that is whole is forgotten: a new one is the same.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="max">Budgets. When there are more, the clients that come then share one for each limit: whoever takes a new name each time is not free of it.</param>
internal sealed class RateBudgets(int max)
{
    private static readonly long SweptEvery = TimeSpan.TicksPerSecond;
    private readonly ConcurrentDictionary<BudgetName, RateBudget> _all = new();
    private long _sweptAt;

    public int Count => _all.Count;

    public RateBudget Of(BudgetName name, TimeSpan now) => _all.TryGetValue(name, out var budget) ? budget : Add(name, now);

    private RateBudget Add(BudgetName name, TimeSpan now)
    {
        var sweptAt = Interlocked.Read(ref _sweptAt);
        if (now.Ticks - sweptAt >= SweptEvery && Interlocked.CompareExchange(ref _sweptAt, now.Ticks, sweptAt) == sweptAt)
        {
            foreach (var (old, budget) in _all)
            {
                if (budget.IsWhole(now))
                {
                    _all.TryRemove(old, out _);
                }
            }
        }

        return _all.GetOrAdd(Count < max ? name : name with { Client = null, ClientId = null }, static added => new RateBudget(added.PerSecond));
    }
}

/// <summary>Whose budget it is, and for what. A limit that is changed begins with a whole one.</summary>
/// <param name="Kind">What <paramref name="Client"/> names.</param>
/// <param name="Client">Null: all for whom there is no room.</param>
/// <param name="ClientId">For the budget of one client id of a user.</param>
internal readonly record struct BudgetName(string Kind, string? Client, string Limit, double PerSecond, string? ClientId = null);
