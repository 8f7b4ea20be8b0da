// Carries the requests of Muster's command line over an administrative session.

#pragma once

module Muster
{
    /// The facet "Muster.Api" of a session's `IceGrid::Admin` object.
    interface Api
    {
        /// Returns the status, as in HTTP. muster/grid/front_end/api/routes.cpp lists the methods and targets.
        int call(string method, string target, string body, out string answer);
    }
}
