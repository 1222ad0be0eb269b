using System.Net;
using System.Net.Sockets;
using ActorBroker.Scheduling;
using ActorBroker.Sessions.Transport;
using Akka.Dispatch;

namespace ActorBroker.Tests.Scheduling;

/// <summary>Integration tier, because the loops need Linux.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class EventLoopTests : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private static readonly EventLoopGroup Loops = EventLoopGroup.TryStart(loops: 1)!;

    private readonly List<IDisposable> _owned = [];

    public void Dispose() => _owned.ForEach(each => each.Dispose());

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(1_000_000)]
    public async Task Every_byte_and_the_end_are_reported_whatever_the_buffer(int bufferBytes)
    {
        var (client, server) = Connect();
        await client.SendAsync(new byte[1000]);
        var (buffer, total) = (new byte[bufferBytes], 0);
        while (total < 1000)
        {
            total += await ReadAsync(server, buffer);
        }

        await client.SendAsync(new byte[7]);
        client.Shutdown(SocketShutdown.Send);
        while (await ReadAsync(server, buffer) is var count and not ReceiveOutcome.End)
        {
            total += count;
        }

        Assert.Equal(1007, total);
    }

    [Fact]
    public async Task Disposing_ends_a_wait()
    {
        var (_, server) = Connect();
        var wait = server.WaitAsync().AsTask();
        Assert.False(wait.IsCompleted);

        server.Dispose();

        await wait.WaitAsync(TimeLimit);
    }

    [Fact]
    public async Task Every_posted_mailbox_runs_and_under_load_on_a_loop()
    {
        var (client, server) = Connect();
        using var deadline = new CancellationTokenSource(TimeLimit);
        for (var runsOnLoop = 0; runsOnLoop < 200;)
        {
            await client.SendAsync(new byte[1], deadline.Token);
            await ReadAsync(server, new byte[100]);
            var ranOnLoop = await Task.WhenAll(PostAsync(), PostAsync()).WaitAsync(deadline.Token);
            runsOnLoop += ranOnLoop.Count(each => each);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_blocked_or_computing_mailbox_holds_up_neither_other_mailboxes_nor_other_sockets(bool computes)
    {
        var (client, server) = Connect();
        var (otherClient, otherServer) = Connect();
        var (release, queuedRan) = (Signal(), Signal());
        using var deadline = new CancellationTokenSource(TimeLimit);
        try
        {
            // The event loop runs mailboxes on its own thread only under load, so this repeats until it does.
            for (var isBlocked = false; !isBlocked;)
            {
                var ranOnLoop = Signal();
                OnReadable(server.WaitAsync(), () => Schedule(() =>
                {
                    var isOnLoop = !Thread.CurrentThread.IsThreadPoolThread;
                    ranOnLoop.SetResult(isOnLoop);
                    if (isOnLoop)
                    {
                        Schedule(() => queuedRan.SetResult(true));
                        while (computes && !release.Task.IsCompleted) _ = Log.Crc32C.Of(new byte[1000]);
                        ((IAsyncResult)release.Task).AsyncWaitHandle.WaitOne();
                    }
                }));
                await client.SendAsync(new byte[1], deadline.Token);
                isBlocked = await ranOnLoop.Task.WaitAsync(deadline.Token);
                server.Receive(new byte[100]);
            }

            await otherClient.SendAsync(new byte[3]);
            Assert.Equal(3, await ReadAsync(otherServer, new byte[100]));
            Assert.True(await queuedRan.Task.WaitAsync(TimeLimit));
            Assert.False(await PostAsync().WaitAsync(TimeLimit));
        }
        finally
        {
            release.SetResult(true);
        }
    }

    private static TaskCompletionSource<bool> Signal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <returns>Whether the mailbox has run on a loop.</returns>
    private static Task<bool> PostAsync()
    {
        var ran = Signal();
        EventLoop.PostFromThisThread(Loops);
        Schedule(() => ran.SetResult(!Thread.CurrentThread.IsThreadPoolThread));
        EventLoop.PostFromThisThread(null);
        return ran.Task;
    }

    private static void OnReadable(ValueTask wait, Action then) => wait.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(then);

    private static void Schedule(Action work) => EventLoop.Schedule(static mailbox => mailbox.Run(), new ActionRunnable(work));

    private static async Task<int> ReadAsync(SocketConnection connection, byte[] buffer)
    {
        var readable = Signal();    // keeps the test's own code off the loop
        OnReadable(connection.WaitAsync(), () => readable.SetResult(true));
        await readable.Task.WaitAsync(TimeLimit);
        return connection.Receive(buffer);
    }

    private (Socket Client, SocketConnection Server) Connect()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(listener.LocalEndpoint);
        var server = new SocketConnection(listener.AcceptSocket(), Loops);
        _owned.AddRange(client, server);
        return (client, server);
    }
}
