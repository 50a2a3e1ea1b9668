# Decides how a broker starts. An empty volume may found a cluster only until the setup job has seen one: later it is a new or a lost
# volume, and the broker must join.
case ",$FOUNDERS" in *",$POD_NAME="*) is_founder=yes ;; *) is_founder= ;; esac
if [ -e "$DATA/identity.json" ]; then
  exec vedette broker --data "$DATA" "$@"
elif [ -n "$is_founder" ] && [ -z "${FOUNDED-}" ]; then
  exec vedette broker --data "$DATA" --peers "$FOUNDERS" "$@"
fi
echo "$POD_NAME has an empty volume, and joins the other brokers. If no broker has its volume, uninstall the release and install it again" >&2
exec vedette broker --data "$DATA" --join "$VEDETTE_BROKERS" "$@"
