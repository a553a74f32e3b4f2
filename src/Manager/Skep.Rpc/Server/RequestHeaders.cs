using System.Text;
using Skep.Rpc.Hpack;

namespace Skep.Rpc.Server;

/// <summary>The request headers that the server uses. It ignores deadlines, because a caller that gives up resets the stream.</summary>
internal sealed class RequestHeaders(MethodTable methods) : IHeaderSink
{
    /// <summary>The size of the largest block in bytes: many times what gRPC's clients send.</summary>
    public const int MaxBytes = HeaderDecoder.MaxBlock;

    private int _seen;

    /// <summary>The called method; null when it does not exist.</summary>
    public RpcMethod? Method { get; private set; }

    /// <summary>Whether the request is a gRPC call.</summary>
    public bool IsGrpc { get; private set; }

    /// <summary>The path of the request when there is no such method.</summary>
    public string UnknownPath { get; private set; } = "";

    public void Clear() => (Method, IsGrpc, UnknownPath, _seen) = (null, false, "", 0);

    /// <exception cref="InvalidDataException">A part of the request line appears twice.</exception>
    public void Header(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.Length > 1 && name[0] == ':')
        {
            // The second letters of :method, :scheme, :path and :authority are all different.
            var part = 1 << (name[1] & 31);
            if ((_seen & part) != 0)
                throw new InvalidDataException("a part of the request line comes twice");
            _seen |= part;
        }
        if (name.SequenceEqual(":path"u8))
        {
            Method = methods.Find(value);
            if (Method is null)
                UnknownPath = Encoding.ASCII.GetString(value.Length > 256 ? value[..256] : value);
        }
        else if (name.SequenceEqual("content-type"u8))
        {
            IsGrpc = value.StartsWith("application/grpc"u8);
        }
    }
}
