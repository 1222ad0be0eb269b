namespace ActorBroker.Tests.Support;

public sealed class EventuallyTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(50);

    [Fact]
    public async Task Waits_until_the_condition_is_true()
    {
        var asked = 0;
        await Eventually.TrueAsync(() => ++asked == 3);
        Assert.Equal(3, asked);
        Assert.Equal(6, await Eventually.GetAsync(async () => await Task.FromResult(++asked), number => number > 5));
    }

    [Fact]
    public async Task Timeout_names_the_condition_and_the_last_value()
    {
        int[] seen = [1, 2];
        var late = await Assert.ThrowsAsync<TimeoutException>(() => Eventually.GetAsync(() => seen, numbers => numbers.Length > 2, Soon));
        Assert.Equal("() => seen: not numbers => numbers.Length > 2 within 0.05 s. Last seen: [1, 2]", late.Message);
    }

    [Fact]
    public async Task Hanging_poll_times_out()
    {
        var late = await Assert.ThrowsAsync<TimeoutException>(
            () => Eventually.TrueAsync(() => new TaskCompletionSource<bool>().Task, Soon, "an answer"));
        Assert.Equal("an answer: not true within 0.05 s. Last seen: no answer, nothing before", late.Message);
    }

    [Fact]
    public Task Exception_is_not_retried() => Assert.ThrowsAsync<InvalidOperationException>(
        () => Eventually.TrueAsync(() => Task.FromException<bool>(new InvalidOperationException("wrong"))));
}
