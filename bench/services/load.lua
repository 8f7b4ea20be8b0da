-- The requests of wrk. Arguments: "read SERVICES PARAMETER", "register INSTANCES TTL" or "renew INSTANCES PAUSE_MS".
local instance = '{"ID":"i%d","Name":"s%d","Address":"10.0.%d.%d","Port":8080,"Tags":["http","v1"],'
  .. '"Check":{"TTL":"%s","Status":"passing"}}'
local verb, count, extra
local sent, answered = -2, 0 -- wrk makes one request that it does not send

function init(arguments)
  verb, count, extra = arguments[1], tonumber(arguments[2]), arguments[3]
  if verb ~= "register" then response = nil end
  if verb ~= "renew" then delay = nil end
end

function request()
  sent = sent + 1
  local number = sent % count
  if verb == "read" then return wrk.format("GET", "/v1/health/service/s" .. number .. "?" .. extra) end
  if verb == "renew" then return wrk.format("PUT", "/v1/agent/check/pass/service:i" .. number) end
  local body = instance:format(number, math.floor(number / 10), math.floor(number / 250) % 250, number % 250, extra)
  return wrk.format("PUT", "/v1/agent/service/register", nil, body)
end

function response(status)
  answered = answered + 1
  if status ~= 200 or answered == count then os.exit(status == 200 and 0 or 1) end
end

function delay() return tonumber(extra) end
