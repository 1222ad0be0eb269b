using System.Net.Sockets;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Tests.Sessions;

public sealed class InlineCompletionsTests
{
    /// <summary>A runtime that drops its internal switch would silently cost the node a thread switch per request.</summary>
    [Fact]
    public void Runtime_can_complete_a_single_socket_inline_on_Unix()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        Assert.Equal(!OperatingSystem.IsWindows(), InlineCompletions.TryApply(socket));
    }
}
