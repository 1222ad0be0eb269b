using ActorBroker.Limits;

namespace ActorBroker.Tests.Limits;

public sealed class RateBudgetTests
{
    private static readonly TimeSpan Start = TimeSpan.FromDays(3);

    [Fact]
    public void One_second_of_unused_budget_is_available_as_a_burst_and_the_rest_is_throttled()
    {
        var budget = new RateBudget(100);
        budget.Spend(100, Start);
        Assert.Equal(TimeSpan.Zero, budget.DebtAt(Start));

        budget.Spend(250, Start);

        Assert.Equal(TimeSpan.FromSeconds(2.5), budget.DebtAt(Start));
        Assert.Equal(TimeSpan.FromSeconds(0.5), budget.DebtAt(Start + TimeSpan.FromSeconds(2)));
        Assert.False(budget.IsReplenished(Start + TimeSpan.FromSeconds(3)));
        Assert.True(budget.IsReplenished(Start + TimeSpan.FromSeconds(3.5)));
    }

    /// <summary>For a client that waits until its debt is paid, however much it spends at a time.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(1700)]
    public void The_rate_holds_in_the_long_run(int amount)
    {
        var budget = new RateBudget(100);
        var now = Start;
        var spent = 0;
        while (spent < 50_000)
        {
            budget.Spend(amount, now);
            spent += amount;
            now += budget.DebtAt(now);
        }

        Assert.InRange(spent, 100 * (now - Start).TotalSeconds, (100 * (now - Start).TotalSeconds) + 100 + amount);
    }

    [Theory]
    [InlineData(1e-9, 1e9)]
    [InlineData(double.Epsilon, 1)]
    [InlineData(1e300, 1)]
    public void No_debt_lasts_for_more_than_ten_minutes(double perSecond, double amount)
    {
        var budget = new RateBudget(perSecond);
        budget.Spend(amount, Start);
        budget.Spend(amount, Start);
        Assert.InRange(budget.DebtAt(Start), TimeSpan.Zero, TimeSpan.FromMinutes(10));
    }

    [Fact]
    public void Clients_without_debt_are_evicted_and_overflow_clients_share_one_budget()
    {
        var budgets = new RateBudgets(max: 3);
        for (var client = 0; client < 10; client++)
        {
            budgets.Of(Name($"{client}"), Start).Spend(200, Start);
        }

        Assert.Equal(4, budgets.Count);
        Assert.Equal(TimeSpan.FromSeconds(1), budgets.Of(Name("1"), Start).DebtAt(Start));
        Assert.Same(budgets.Of(Name("8"), Start), budgets.Of(Name("9"), Start));
        Assert.Equal(TimeSpan.FromSeconds(13), budgets.Of(Name("new"), Start).DebtAt(Start));

        var later = Start + TimeSpan.FromMinutes(1);
        Assert.Equal(TimeSpan.Zero, budgets.Of(Name("new"), later).DebtAt(later));
        Assert.Equal(1, budgets.Count);
    }

    private static BudgetName Name(string client) => new("client-id", client, "producer_byte_rate", 100);
}
