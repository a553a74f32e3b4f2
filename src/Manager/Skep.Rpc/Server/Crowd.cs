using System.Net;
using System.Net.Sockets;

namespace Skep.Rpc.Server;

/// <summary>
/// Limits how many members there are at a time, and how many bytes are held for them. When there are too many, the origin with the most members loses its oldest one; when
/// too much is held, the origin that holds the most loses its largest one. So a greedy origin pushes out its own members. Thread-safe.
/// </summary>
public sealed class Crowd(int most, int mostOfOne, long mostBytes, long mostBytesOfOne)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, Origin> _origins = [];
    private long _entered;
    private int _count;
    private long _bytes;

    /// <param name="most">How many members there may be. The bytes held for them are not limited.</param>
    public Crowd(int most)
        : this(most, most, long.MaxValue, long.MaxValue)
    {
    }

    /// <summary>The origin to which an address belongs. With IPv6 it is a whole /64 network, since each host has one to itself.</summary>
    public static object OriginOf(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        var plain = RpcPeer.Plain(address);
        return plain.AddressFamily == AddressFamily.InterNetworkV6 ? BitConverter.ToInt64(plain.GetAddressBytes(), 0) : plain;
    }

    /// <summary>Adds a member. Another one may have to leave for it.</summary>
    /// <param name="end">Called on another thread when the member has to leave.</param>
    public Member Enter(object origin, Action end)
    {
        var member = new Member(this, end);
        Member? goes = null;
        lock (_lock)
        {
            if (!_origins.TryGetValue(origin, out var of))
                _origins.Add(origin, of = new Origin(origin));
            member.Number = _entered++;
            member.Place = of.Members.AddLast(member);
            member.Origin = of;
            _count++;
            if (of.Members.Count > mostOfOne)
                goes = of.Members.First!.Value;
            else if (_count > most)
                goes = _origins.Values.MaxBy(one => (one.Members.Count, -one.Members.First!.Value.Number))!.Members.First!.Value;
            if (goes is not null)
                Remove(goes);
        }
        goes?.End();
        return member;
    }

    private void Hold(Member member, long bytes)
    {
        Member? goes = null;
        lock (_lock)
        {
            if (member.Origin is not { } origin)
                return;
            member.Bytes += bytes;
            origin.Bytes += bytes;
            _bytes += bytes;
            if (bytes > 0 && (origin.Bytes > mostBytesOfOne || _bytes > mostBytes))
            {
                var heaviest = origin.Bytes > mostBytesOfOne ? origin : _origins.Values.MaxBy(one => one.Bytes)!;
                goes = heaviest.Members.MaxBy(one => one.Bytes)!;
                Remove(goes);
            }
        }
        goes?.End();
    }

    private void Leave(Member member)
    {
        lock (_lock)
        {
            if (member.Origin is not null)
                Remove(member);
        }
    }

    private void Remove(Member member)
    {
        var origin = member.Origin!;
        origin.Members.Remove(member.Place!);
        origin.Bytes -= member.Bytes;
        _bytes -= member.Bytes;
        _count--;
        if (origin.Members.Count == 0)
            _origins.Remove(origin.Key);
        member.Origin = null;
    }

    /// <summary>A member, until it is disposed or has to leave.</summary>
    public sealed class Member : IDisposable
    {
        private readonly Crowd _crowd;
        private readonly Action _end;

        internal Member(Crowd crowd, Action end) => (_crowd, _end) = (crowd, end);

        internal LinkedListNode<Member>? Place { get; set; }

        /// <summary>Null when the member has left.</summary>
        internal Origin? Origin { get; set; }

        /// <summary>The order of arrival. Of origins with equally many members, the one with the oldest member loses it.</summary>
        internal long Number { get; set; }

        internal long Bytes { get; set; }

        /// <summary>Notes that this many more bytes are held for the member, or fewer (a negative number).</summary>
        public void Hold(long bytes) => _crowd.Hold(this, bytes);

        public void Dispose() => _crowd.Leave(this);

        internal void End() => ThreadPool.UnsafeQueueUserWorkItem(static end => end(), _end, preferLocal: false);
    }

    internal sealed class Origin(object key)
    {
        public object Key => key;

        /// <summary>The oldest member is the first.</summary>
        public LinkedList<Member> Members { get; } = [];

        public long Bytes { get; set; }
    }
}
