using System.Text.Encodings.Web;
using System.Text.Json;

namespace Skep.Api.Routing;

/// <summary>The options for writing JSON nodes as text.</summary>
internal static class ApiJson
{
    /// <summary>Characters such as quotes are not escaped more than needed, because the answers are never embedded in a web page.</summary>
    public static readonly JsonSerializerOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
}
