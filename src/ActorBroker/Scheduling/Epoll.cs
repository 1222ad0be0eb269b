using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Scheduling;

/// <summary>A Linux epoll instance that reports when sockets become readable, edge-triggered. It lives as long as the process.</summary>
/// <remarks>Any thread. Closing a socket removes it.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "It lives as long as the process.")]
internal sealed class Epoll
{
    public const int EventBytesMax = 16;

    /// <summary>The ID of the event that <see cref="Wake"/> causes. No socket may have it.</summary>
    public const long WakeId = 0;

    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int Interrupted = 4;
    private const uint Readable = 0x1;
    private const uint PeerClosed = 0x2000;
    private const uint EdgeTriggered = 0x8000_0000;

    /// <summary>struct epoll_event is 32 bits of flags and 64 of data. Only x86-64 packs it.</summary>
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : EventBytesMax;

    private readonly int _descriptor;

    /// <summary>An eventfd. Each write is an edge, so it is never read.</summary>
    private readonly SafeFileHandle _wakeUps = new(CreateEvent(0, CloseOnExec), ownsHandle: true);

    private Epoll(int descriptor) => _descriptor = descriptor;

    public static bool IsSupported => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <returns>Null where the system has no epoll, or refuses another one.</returns>
    public static Epoll? TryCreate()
    {
        var epoll = IsSupported && Create(CloseOnExec) is >= 0 and var descriptor ? new Epoll(descriptor) : null;
        return epoll?.TryAdd(epoll._wakeUps, WakeId) == true ? epoll : null;
    }

    /// <summary>Decodes one of the events that <see cref="Wait"/> has stored.</summary>
    public static (long Id, bool IsClosed) EventAt(ReadOnlySpan<byte> events, int index)
    {
        var bytes = events.Slice(index * EventBytes, EventBytes);
        return (MemoryMarshal.Read<long>(bytes[^sizeof(long)..]), MemoryMarshal.Read<uint>(bytes) != Readable);
    }

    /// <returns>False: the system refuses, as when fs.epoll.max_user_watches is reached.</returns>
    public bool TryAdd(Socket socket, long id) => TryAdd(socket.SafeHandle, id);

    /// <summary>Makes a <see cref="Wait"/> report <see cref="WakeId"/>.</summary>
    public void Wake() => Check.That(WriteEvent(_wakeUps, 1) == 0);

    /// <returns>The number of events, which can be 0 even without a timeout.</returns>
    public int Wait(Span<byte> events, int timeoutMs)
    {
        var count = WaitForEvents(_descriptor, ref events[0], events.Length / EventBytesMax, timeoutMs);
        Check.That(count >= 0 || Marshal.GetLastPInvokeError() == Interrupted);
        return Math.Max(count, 0);
    }

    private bool TryAdd(SafeHandle source, long id)
    {
        Span<byte> interest = stackalloc byte[EventBytes];
        MemoryMarshal.Write(interest, Readable | PeerClosed | EdgeTriggered);
        MemoryMarshal.Write(interest[^sizeof(long)..], id);
        return Control(_descriptor, AddOperation, source, ref interest[0]) == 0;
    }

    [DllImport("libc", EntryPoint = "eventfd")]
    private static extern int CreateEvent(uint count, int flags);

    [DllImport("libc", EntryPoint = "eventfd_write")]
    private static extern int WriteEvent(SafeHandle descriptor, ulong count);

    [DllImport("libc", EntryPoint = "epoll_create1")]
    private static extern int Create(int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl")]
    private static extern int Control(int epoll, int operation, SafeHandle source, ref byte interest);

    [DllImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static extern int WaitForEvents(int epoll, ref byte events, int eventsMax, int timeoutMs);
}
