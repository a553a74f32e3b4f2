using Microsoft.AspNetCore.Http;

namespace Skep.Api.Middleware;

/// <summary>The facts about a call that the inner middlewares report to the outer ones.</summary>
internal sealed class CallTrace
{
    private CallTrace()
    {
    }

    /// <summary>The template of the claimed endpoint, or the engine's part of the API. There is a fixed set of values.</summary>
    public string Endpoint { get; set; } = "other";

    /// <summary>The status of a hijacked call, whose head does not go through the web server; 0 for other calls.</summary>
    public int HijackedStatus { get; private set; }

    /// <summary>Called once: when the head of the answer is sent, or when the call ends without an answer.</summary>
    public Action? OnAnswered { get; set; }

    public static CallTrace Of(HttpContext http)
    {
        if (http.Items[typeof(CallTrace)] is CallTrace trace) return trace;
        trace = new CallTrace();
        http.Items[typeof(CallTrace)] = trace;
        return trace;
    }

    public void Hijacked(int status)
    {
        HijackedStatus = status;
        OnAnswered?.Invoke();
    }
}
